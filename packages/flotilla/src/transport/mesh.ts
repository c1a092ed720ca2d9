import type { Principal } from '../context/principal.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { PeerIdentity, TlsOptions } from '../host/network.ts';
import { serviceName } from '../host/registry.ts';

/** The identity of this process in a mesh, and its rules. `@flotilla/mesh` implements it. */
export interface Mesh {
	/** The certificates that count now: another object after each renewal. */
	readonly tls: TlsOptions;
	/** This process. */
	readonly self: CertifiedProcess;
	/** @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`, `FLOTILLA_IDENTITY_EXPIRED` */
	identify(certificate: string | undefined): CertifiedProcess;
	/**
	 * Decides a call and counts it. Returns `FLOTILLA_FORBIDDEN` if no rule allows it.
	 *
	 * @param from `undefined` for the gateway.
	 * @param operation Its name, or `:events`.
	 */
	denial(from: string | undefined, to: string, operation: string): FlotillaError | undefined;
	/** Like `denial`, for a stream that was allowed when it began. Counts only denials. */
	withdrawal(from: string | undefined, operation: Operation): FlotillaError | undefined;
	/** @throws {FlotillaError} `FLOTILLA_FORBIDDEN`: the sender cannot prove the caller or the principal. */
	checkClaims(sender: CertifiedProcess, claims: CallClaims, operation: Operation): void;
	/** Marks a principal that this process has authenticated. A gateway signs no other. */
	authenticated(principal: Principal): void;
	/** The token of the gateway for a principal of a running call; `undefined` for a stored one. */
	tokenOf(principal: Principal): string | undefined;
}

/** A process as its certificate describes it. */
export interface CertifiedProcess {
	/** `spiffe://shop.internal/orders-1a2b3c4d` */
	readonly uri: string;
	/** The services that it may run, without versions. */
	readonly services: readonly string[];
	/** The reason why the certificate no longer counts: it has expired, or its authority was replaced. */
	lapse(): FlotillaError | undefined;
}

/** The statements of a call about its origin. */
export interface CallClaims {
	readonly from?: string | undefined;
	readonly principal?: Principal | undefined;
	readonly principalToken?: string | undefined;
}

/** The name of a gateway among the `services` of a certificate. */
export const gatewayIdentity = 'gateway';

/** Stands for the events of a service where a mesh expects an operation. */
export const ofEvents = ':events';

/**
 * Identifies the other side of a handshake.
 *
 * @throws {FlotillaError} Like `identify`; `FLOTILLA_FORBIDDEN`: its certificate lacks a service that it claims to run.
 */
export function certifiedPeer(
	mesh: Mesh,
	identity: PeerIdentity | undefined,
	serves: readonly string[],
): CertifiedProcess {
	const peer = mesh.identify(identity?.certificate);
	const lacking = serves.find((one) => !peer.services.includes(serviceName(one)));
	if (lacking === undefined) return peer;
	const message = `${peer.uri} claims to run '${lacking}', but its certificate names only ${peer.services.join(', ')}.`;
	throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
}
