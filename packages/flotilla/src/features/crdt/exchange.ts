import { within } from '../../call/sleep.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { FeatureParts } from '../../service/feature.ts';
import { type Fields, fieldsOf, isObject, whole } from '../../transport/fields.ts';
import { malformed } from '../../transport/frame.ts';
import { CrdtStore } from './crdt-store.ts';
import { crdtLimits } from './limits.ts';
import { isShardState, SHARDS, type ShardState } from './shard.ts';

export const differenceHandler = 'shared-difference';
export const digestsHandler = 'shared-digests';

/**
 * Keeps the CRDTs of one service equal at its instances. Each write goes to all at once, and may get lost. At
 * intervals an instance shows its digests to each other one, and gets the shards that differ (anti-entropy).
 */
export class Exchange {
	readonly store: CrdtStore;
	readonly #parts: FeatureParts;
	readonly #service: string;
	/** The instances from which a repair is in progress. */
	readonly #asked = new Set<string>();
	readonly #task: BackgroundTask;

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
			run: () => void this.#repair(),
		});
	}

	/** Reads the journal. Waits a little for the others, so that a new instance does not begin empty. */
	async start(): Promise<void> {
		await this.store.open();
		if (this.#parts.peers.instances === undefined) return;
		this.#task.start(crdtLimits.syncIntervalMs);
		await within(this.#parts.host.clock, crdtLimits.initialSyncTimeoutMs, this.#repair());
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
		return JSON.stringify(await this.store.differing(request.digests, whole(request, 'from')));
	}

	close(): Promise<void> {
		this.#task.stop();
		return this.store.close();
	}

	async #repair(): Promise<void> {
		const { peers } = this.#parts;
		if (peers.instances === undefined) return;
		const repairs = peers.instances.all(this.#service, true).map(async (opening) => {
			const instance = (await opening)?.peer ?? peers.instance;
			if (instance !== peers.instance && !this.#asked.has(instance)) await this.#pull(instance);
		});
		// The next round tries again.
		await Promise.allSettled(repairs);
	}

	async #pull(instance: string): Promise<void> {
		const { peers, telemetry } = this.#parts;
		const service = this.#service;
		this.#asked.add(instance);
		try {
			for (let from = 0; from < SHARDS; ) {
				const body = JSON.stringify({ service, from, digests: this.store.digests });
				const result = fieldsOf(await peers.request({ service, instance }, digestsHandler, body));
				await this.take(result);
				from = Math.max(from + 1, whole(result, 'next'));
			}
		} catch (error) {
			telemetry.log('info', 'CRDTs could not be compared', {
				service,
				peer: instance,
				error: String(error),
			});
		} finally {
			this.#asked.delete(instance);
		}
	}
}
