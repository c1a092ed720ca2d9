import { within } from '../../call/sleep.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { FeatureParts } from '../../service/feature.ts';
import type { ClientConnection } from '../../transport/client-connection.ts';
import { type Fields, fieldsOf, isObject, whole } from '../../transport/fields.ts';
import { malformed } from '../../transport/frame.ts';
import { CrdtStore } from './crdt-store.ts';
import { crdtLimits } from './limits.ts';
import { Presence } from './presence.ts';
import { isShardState, SHARDS, type ShardState } from './shard.ts';

export const differenceHandler = 'shared-difference';
export const digestsHandler = 'shared-digests';

/**
 * Keeps the CRDTs of one service equal at its instances. Each write goes to all at once, and may get lost. At
 * intervals an instance shows its digests to each other one, and gets the shards that differ (anti-entropy). When the
 * registry lists a new instance, it does so at once, and also sends the shards that differ.
 */
export class Exchange {
	readonly store: CrdtStore;
	readonly #parts: FeatureParts;
	readonly #service: string;
	/** The repairs in progress, by the name of the other instance. */
	readonly #repairs = new Map<string, Promise<void>>();
	/** The connections over which a repair in both directions has begun. */
	readonly #compared = new WeakSet<ClientConnection>();
	readonly #task: BackgroundTask;
	#unfollow: (() => void) | undefined;
	#presence: Presence | undefined;

	constructor(parts: FeatureParts, service: string) {
		this.#parts = parts;
		this.#service = service;
		const written = (difference: ShardState): void => {
			const body = JSON.stringify({ service, states: [difference] });
			void parts.peers.broadcast({ service, mayWait: true }, differenceHandler, body);
		};
		this.store = new CrdtStore({ ...parts, service, written });
		this.#task = new BackgroundTask({
			clock: parts.host.clock,
			intervalMs: crdtLimits.syncIntervalMs,
			// Does not wait, so that a slow instance does not delay the repairs from others.
			run: () => void this.#repair('all'),
		});
	}

	/** Reads the journal. Waits a little for the others, so that a new instance does not begin empty. */
	async start(): Promise<void> {
		await this.store.open();
		this.#presence = Presence.of(this.#parts, this.#service, this.store.writer);
		await this.#presence?.start();
		const { instances } = this.#parts.peers;
		if (instances === undefined) return;
		this.#task.start(crdtLimits.syncIntervalMs);
		this.#unfollow = instances.onChange(() => void this.#repair('new'));
		// A slow lookup must not delay the instances that are listed already.
		const loaded = instances.loaded(this.#service).then(() => this.#repair('new'));
		const repaired = Promise.allSettled([this.#repair('new'), loaded]);
		await within(this.#parts.host.clock, crdtLimits.initialSyncTimeoutMs, repaired);
	}

	/** Merges the states of a message or a response. */
	async take({ states }: Fields): Promise<void> {
		if (!Array.isArray(states) || !states.every(isShardState))
			throw malformed("'states' is not a list of shards");
		await this.store.merge(states);
	}

	/** Responds to the digests of another instance. */
	async compare(request: Fields): Promise<string> {
		if (!isObject(request.digests)) throw malformed("'digests' is not an object");
		const batch = await this.store.differing(request.digests, whole(request, 'from'));
		const hasDigests = request.wantsDigests === true && batch.next >= SHARDS;
		return JSON.stringify(hasDigests ? { ...batch, digests: this.store.digests } : batch);
	}

	async close(): Promise<void> {
		this.#unfollow?.();
		this.#task.stop();
		await this.store.close();
		await this.#presence?.close();
	}

	async #repair(which: 'all' | 'new'): Promise<void> {
		const { peers } = this.#parts;
		if (peers.instances === undefined) return;
		const repairs = peers.instances.all(this.#service, true).map(async (opening) => {
			const connection = await opening;
			if (connection === undefined || connection.peer === peers.instance) return;
			const { peer } = connection;
			const isNew = !this.#compared.has(connection);
			if (!this.#repairs.has(peer) && (isNew || which === 'all')) {
				this.#compared.add(connection);
				const repair = this.#repairWith(peer, isNew).finally(() => this.#repairs.delete(peer));
				this.#repairs.set(peer, repair);
			}
			await this.#repairs.get(peer);
		});
		// The next round tries again.
		await Promise.allSettled(repairs);
	}

	/** @param isNew Whether the connection is new, so that the other instance has missed the earlier writes. */
	async #repairWith(peer: string, isNew: boolean): Promise<void> {
		try {
			const { digests } = await this.#pull(peer, isNew);
			if (isObject(digests)) await this.#push(peer, digests);
		} catch (error) {
			this.#parts.telemetry.log('info', 'CRDTs could not be compared', {
				service: this.#service,
				peer,
				error: String(error),
			});
		}
	}

	/** Merges the shards in which another instance differs, and returns its last response. */
	async #pull(instance: string, wantsDigests: boolean): Promise<Fields> {
		const { peers } = this.#parts;
		const service = this.#service;
		for (let from = 0; ;) {
			const body = JSON.stringify({ service, from, digests: this.store.digests, wantsDigests });
			const response = fieldsOf(await peers.request({ service, instance }, digestsHandler, body));
			await this.take(response);
			from = Math.max(from + 1, whole(response, 'next'));
			if (from >= SHARDS) return response;
		}
	}

	/** Sends the shards that differ from its digests to another instance. */
	async #push(instance: string, digests: Fields): Promise<void> {
		const service = this.#service;
		for (let from = 0; from < SHARDS;) {
			const { states, next } = await this.store.differing(digests, from);
			if (states.length === 0) return;
			const body = JSON.stringify({ service, states });
			await this.#parts.peers.request({ service, instance }, differenceHandler, body);
			from = next;
		}
	}
}
