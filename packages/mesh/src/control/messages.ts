import type { Decision } from '../policy/decide.ts';
import type { MeshPolicy, MeshRule } from '../policy/policy.ts';

/** A process in the registry. */
export interface MeshInstance {
	/** Its services, with or without major versions. */
	readonly serves: readonly string[];
	/** Its IP address. */
	readonly host: string;
	/** The port of its transport. */
	readonly port?: number | undefined;
	/** The port for gRPC and HTTP. */
	readonly httpsPort?: number | undefined;
	readonly release?: string | undefined;
	readonly zone?: string | undefined;
	readonly weight?: number | undefined;
}

/** Everything that a process needs to work without the control plane. */
export interface Snapshot {
	/** Grows with each change of the policy. */
	readonly revision: number;
	readonly policy: MeshPolicy;
	/** The certificates of the trusted authorities, the oldest first. */
	readonly authorities: readonly string[];
	readonly instances: readonly MeshInstance[];
}

/** The decisions about the calls of one service to another. */
export interface CallCount extends Record<Decision, number> {
	readonly from: string;
	readonly to: string;
}

/** The state that a process has on its disk and in use. */
export interface Report {
	readonly revision: number;
	/** The ids of the authorities that it trusts. */
	readonly trusts: readonly string[];
	/** The id of the authority that signed its certificate. */
	readonly authority: string;
	readonly issuedAtMs: number;
	readonly expiresAtMs: number;
	/** `null` while it serves nothing. */
	readonly instance: MeshInstance | null;
	/** Its estimate: see `ReportResponse`. */
	readonly meshTimeMs: number;
	/** Since its last report. */
	readonly calls: readonly CallCount[];
	/** The reason why an xDS client rejects its resources. */
	readonly nack: string | null;
}

export interface ReportResponse {
	readonly mustRenew: boolean;
	/**
	 * The time by which tokens of principals expire. It does not jump with a wall clock, nor with a restart of the control
	 * plane, which learns it from the first gateway that reports. `null` until then.
	 */
	readonly meshTimeMs: number | null;
}

/** The state of a mesh, for operators. Times are milliseconds since 1970. */
export interface MeshStatus {
	readonly domain: string;
	readonly revision: number;
	readonly enforce: boolean;
	/** The reason why the latest policy was rejected. */
	readonly policyError: string | null;
	readonly services: readonly string[];
	readonly allow: readonly MeshRule[];
	/** Since the start of the control plane. */
	readonly calls: readonly CallCount[];
	readonly authorities: readonly {
		readonly id: string;
		readonly expiresAtMs: number;
		readonly signs: boolean;
	}[];
	/** The first to expire comes first. */
	readonly processes: readonly {
		readonly name: string;
		readonly services: readonly string[];
		readonly revision: number;
		readonly authority: string;
		readonly issuedAtMs: number;
		readonly expiresAtMs: number;
		/** The sponsor that let it join, or its pod. Absent after a token of an operator. */
		readonly origin?: string;
		/** The time since its last report. */
		readonly silentMs: number;
		readonly nack: string | null;
	}[];
}

/** The control plane as a process calls it. */
export interface ControlClient {
	join(input: {
		token: string;
		publicKey: string;
	}): Promise<{ certificate: string; snapshot: Snapshot }>;
	renew(input: { publicKey: string }): Promise<{ certificate: string }>;
	/** Returns a join token for some services of the caller. */
	delegate(input: { services: string[] }): Promise<{ token: string }>;
	report(report: Report): Promise<ReportResponse>;
	/** Yields a whole snapshot, then the parts that change. */
	follow(): AsyncIterable<Partial<Snapshot>>;
	status(): Promise<MeshStatus>;
	/** Ends all requests. */
	close(): void;
}

/** The last part of the URI of the control plane. Names of processes end in a random number. */
export const controlPlaneName = 'control-plane';

/** The time in which connections, files and tokens follow a renewal. Each step of a rotation waits for it. */
export function settleMs(certificateMs: number): number {
	return Math.min(120_000, certificateMs / 5);
}
