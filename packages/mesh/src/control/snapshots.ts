import { isDeepStrictEqual } from 'node:util';
import type { Snapshot } from './messages.ts';

/** Hands the latest snapshot to its followers. A slow follower skips snapshots, so nothing queues up. */
export class Snapshots {
	#latest: Snapshot;
	readonly #waiting = new Set<() => void>();

	constructor(first: Snapshot) {
		this.#latest = first;
	}

	get latest(): Snapshot {
		return this.#latest;
	}

	publish(snapshot: Snapshot): void {
		if (isDeepStrictEqual(snapshot, this.#latest)) return;
		this.#latest = snapshot;
		for (const wake of this.#waiting) wake();
	}

	/** Yields each snapshot, with its policy only when that is new. */
	async *follow(signal: AbortSignal): AsyncGenerator<Partial<Snapshot>> {
		let changed = Promise.withResolvers<void>();
		const wake = (): void => changed.resolve();
		this.#waiting.add(wake);
		signal.addEventListener('abort', wake);
		try {
			for (let sent: number | undefined; !signal.aborted; await changed.promise) {
				changed = Promise.withResolvers();
				const { policy, ...rest } = this.#latest;
				yield rest.revision === sent ? rest : { policy, ...rest };
				sent = rest.revision;
			}
		} finally {
			this.#waiting.delete(wake);
			signal.removeEventListener('abort', wake);
		}
	}
}
