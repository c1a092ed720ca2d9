import type { Host } from 'flotilla/engine';
import { BackgroundTask } from 'flotilla/feature';
import type { TlsOptions } from 'flotilla/run';
import { CallCounts } from '../control/call-counts.ts';
import type {
	ControlClient,
	MeshInstance,
	MeshStatus,
	ReportResponse,
	Snapshot,
} from '../control/messages.ts';
import {
	authorityId,
	type Identity,
	newPrivateKey,
	publicKeyOf,
} from '../identity/certificates.ts';
import { isDue } from '../identity/trust-store.ts';
import { inTurn } from '../in-turn.ts';
import { meshLimits } from '../limits.ts';
import type { DataPlane } from './data-plane.ts';

/** The part of a member that survives a restart. */
export interface StoredMember {
	readonly identity: Identity;
	readonly snapshot: Snapshot;
}

export interface MemberParts {
	readonly host: Pick<Host, 'clock' | 'random' | 'logs'>;
	readonly plane: DataPlane;
	readonly connect: (tls: TlsOptions) => ControlClient;
	readonly store: (member: StoredMember) => Promise<void>;
	/** Called last. */
	readonly release: () => Promise<void>;
}

/** A warning is repeated after so long. */
const WARNING_MS = 600_000;
/** How long a start or a stop waits for the control plane. A slower response does not set the time either. */
export const patienceMs = 3_000;

/** Keeps a data plane up to date: follows the control plane, reports to it, and renews the certificate. */
export class Member implements AsyncDisposable {
	readonly plane: DataPlane;
	readonly #parts: MemberParts;
	readonly #sync: BackgroundTask;
	readonly #store = inTurn(async () => {
		await this.#parts.store({ identity: this.plane.identity, snapshot: this.plane.snapshot });
		await this.#storeMore?.();
	});
	readonly #warnedAtMs = new Map<string, number>();
	#link: { readonly tls: TlsOptions; readonly client: ControlClient } | undefined;
	#followed: ControlClient | undefined;
	#firstSnapshot = Promise.resolve();
	#instance: MeshInstance | null = null;
	#nack: string | null = null;
	#storeMore: (() => Promise<void>) | undefined;
	#isClosed = false;

	constructor(parts: MemberParts) {
		this.#parts = parts;
		this.plane = parts.plane;
		this.#sync = new BackgroundTask({ clock: parts.host.clock, run: () => this.#step() });
		this.#sync.start(Infinity);
	}

	/** Resolves with a fresh snapshot, or with the stored one while the control plane is unavailable. */
	start(): Promise<void> {
		return this.#briefly(this.#sync.runNow().then(() => this.#firstSnapshot));
	}

	/** Enters the registry, or leaves it. While the control plane is unavailable, that happens later. */
	register(instance: MeshInstance | null): Promise<void> {
		this.#instance = instance;
		return this.#briefly(this.#sync.runNow());
	}

	/** Logs and reports the reason of an xDS client; `null` when no client rejects anything. */
	nack(text: string | null): void {
		// The control plane rejects a report with half of a character.
		const reason = text?.replaceAll(/[\p{Cc}\p{Cs}]/gu, ' ') ?? null;
		if (reason === this.#nack) return;
		this.#nack = reason;
		if (reason !== null)
			this.warn('an xDS client rejects its resources and keeps its last ones', reason);
	}

	/** Adds files that must be up to date before each report. */
	alsoStore(write: () => Promise<void>): void {
		this.#storeMore = write;
	}

	status(): Promise<MeshStatus> {
		return (this.#link?.client ?? this.#client()).status();
	}

	warn(message: string, error: string): void {
		const { clock, logs } = this.#parts.host;
		if (clock.monotonicMs() - (this.#warnedAtMs.get(message) ?? -Infinity) < WARNING_MS) return;
		this.#warnedAtMs.set(message, clock.monotonicMs());
		const { uri, expiresAtMs } = this.plane.self;
		const fields = { process: uri, expiresAt: new Date(expiresAtMs).toISOString(), error };
		logs.write({ timeMs: clock.wallMs(), level: 'warn', message, fields });
	}

	async [Symbol.asyncDispose](): Promise<void> {
		if (this.#isClosed) return;
		if (this.#instance !== null) await this.register(null);
		this.#isClosed = true;
		this.#sync.stop();
		this.#link?.client.close();
		await this.#sync.close();
		try {
			await this.#store();
		} finally {
			await this.#parts.release();
		}
	}

	async #step(): Promise<void> {
		const { clock, random } = this.#parts.host;
		try {
			// The local clock counts too, because a full registry rejects the report.
			if (isDue(this.plane.self, clock.wallMs()) || (await this.#report()).mustRenew) {
				await this.#renew().catch((error: Error) => this.#failed(error));
				await this.#report();
			}
		} catch (error) {
			this.#failed(error as Error);
		}
		const { issuedAtMs, expiresAtMs } = this.plane.self;
		const everyMs = Math.min(meshLimits.reportMs, (expiresAtMs - issuedAtMs) / 20);
		this.#sync.wakeIn(everyMs * (1 - random.next() / 4));
	}

	#failed({ message }: Error): void {
		if (this.#isClosed) return;
		const { self } = this.plane;
		const lapse = self.lapse();
		if (lapse !== undefined) this.warn('this process needs a new join token', lapse.message);
		else if (isDue(self, this.#parts.host.clock.wallMs())) {
			this.warn('the certificate has passed half of its life and cannot be renewed', message);
		} else
			this.warn(
				'the control plane took no report, so the last policy and instances count',
				message,
			);
	}

	async #renew(): Promise<void> {
		const privateKey = newPrivateKey();
		const { certificate } = await this.#client().renew({ publicKey: publicKeyOf(privateKey) });
		this.plane.renew({ certificate, privateKey });
	}

	async #report(): Promise<ReportResponse> {
		const { plane } = this;
		const { clock } = this.#parts.host;
		const { authority, issuedAtMs, expiresAtMs } = plane.self;
		const { revision, authorities } = plane.snapshot;
		const client = this.#client();
		// A rotation relies on the report, so it must still be true after a crash.
		await this.#store();
		const calls = plane.calls.list;
		plane.calls = new CallCounts();
		const sentAtMs = clock.monotonicMs();
		try {
			const response = await client.report({
				revision,
				trusts: authorities.map(authorityId),
				authority,
				issuedAtMs,
				expiresAtMs,
				calls,
				instance: this.#instance,
				nack: this.#nack,
				meshTimeMs: plane.meshTimeMs,
			});
			if (response.meshTimeMs !== null && clock.monotonicMs() - sentAtMs < patienceMs)
				plane.meshTimeMs = response.meshTimeMs;
			return response;
		} catch (error) {
			plane.calls.add(calls);
			throw error;
		}
	}

	/** The client with the current certificates. Opens its stream of snapshots if that has ended. */
	#client(): ControlClient {
		if (this.#isClosed) throw new Error('This process has left the mesh.');
		const { tls } = this.plane;
		if (this.#link?.tls !== tls) {
			this.#link?.client.close();
			this.#link = { tls, client: this.#parts.connect(tls) };
		}
		const { client } = this.#link;
		if (this.#followed !== client) {
			this.#followed = client;
			this.#firstSnapshot = new Promise((heard) => void this.#follow(client, heard).then(heard));
		}
		return client;
	}

	async #follow(client: ControlClient, heard: () => void): Promise<void> {
		try {
			for await (const change of client.follow()) {
				if (this.#isClosed || this.#followed !== client) return;
				const { tls, snapshot } = this.plane;
				this.plane.follow(change);
				heard();
				// A withdrawn rule must count even when the disk fails. The next report warns of that.
				this.#store().catch(() => {});
				if (tls !== this.plane.tls || snapshot.revision !== change.revision) this.#sync.wake();
			}
		} catch (error) {
			if (this.#followed === client && !this.#isClosed) {
				this.warn('the stream of the control plane has ended', (error as Error).message);
			}
		}
		if (this.#followed === client) this.#followed = undefined;
	}

	#briefly(work: Promise<void>): Promise<void> {
		return new Promise((resolve) => {
			const timer = this.#parts.host.clock.setTimer(patienceMs, resolve);
			void work.then(() => resolve(timer.cancel()));
		});
	}
}
