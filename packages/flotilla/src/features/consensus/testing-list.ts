import { textOf } from '../../transport/frame.ts';
import { joined, utf8 } from './bytes.ts';
import type { LogEntry, ReplicatedState } from './replica.ts';

/** The simplest replicated state: all entries as texts, in memory. */
export class List implements ReplicatedState {
	items: string[] = [];
	restores = 0;
	#index = 0;

	appliedIndex(): number {
		return this.#index;
	}

	apply(entries: readonly LogEntry[]): void {
		for (const { index, data } of entries) {
			this.items.push(textOf(data));
			this.#index = index;
		}
	}

	/** Runs late, so the copy may be ahead of its position. */
	*snapshot(): Iterable<Uint8Array> {
		yield utf8(JSON.stringify([this.#index, this.items]));
	}

	async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
		const parts: Uint8Array[] = [];
		for await (const chunk of chunks) parts.push(chunk);
		[this.#index, this.items] = JSON.parse(textOf(joined(parts)));
		this.restores++;
	}
}
