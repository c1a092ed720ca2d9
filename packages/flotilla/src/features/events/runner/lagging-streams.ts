import type { ReadReplica } from '../../../host/database.ts';
import { InFlight } from '../../../host/in-flight.ts';
import type { Watcher } from './watcher.ts';

/** A change for which a query has read. */
interface Change {
	/** A position of the database that includes it, once that is known. */
	position: number | undefined;
}

/** The live queries that have read a replica after a change. It may have lacked the change, so they read until it has it. */
export class LaggingStreams {
	readonly #replica: ReadReplica;
	readonly #changes = new InFlight<Watcher, Change>();

	constructor(replica: ReadReplica) {
		this.#replica = replica;
	}

	/** Called before a query reads for the first time, or because of a change. */
	add(watcher: Watcher): void {
		this.#changes.set(watcher, { position: undefined });
	}

	remove(watcher: Watcher): void {
		this.#changes.delete(watcher);
	}

	/**
	 * Returns a function that makes the present queries read again, and for the last time if the replica has their change. Call
	 * it after a strong read that has begun after this call: the position of a member includes only what it has seen.
	 */
	beginCheck(): (() => Promise<void>) | undefined {
		const watchers = this.#changes.keys();
		const changes = this.#changes.values();
		if (watchers.length === 0) return undefined;
		return async () => {
			const committed = await this.#replica.position();
			const applied = await this.#applied();
			for (const [index, watcher] of watchers.entries()) {
				const change = changes[index] as Change;
				change.position = Math.min(change.position ?? committed, committed);
				if (change.position <= applied && this.#changes.get(watcher) === change)
					this.remove(watcher);
				watcher.nudge();
			}
		};
	}

	async #applied(): Promise<number> {
		let applied = -1;
		const saw = (position: number): void => {
			applied = position;
		};
		await this.#replica.snapshot(async () => {}, { atLeast: 0, saw });
		return applied;
	}
}
