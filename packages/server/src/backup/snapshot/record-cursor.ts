import type { CopyOptions } from '../options.ts';
import { readSnapshot } from './file.ts';
import type { Head, Row, SnapshotRecord } from './format.ts';

/** Reads a verified snapshot once more, part by part. */
export class RecordCursor implements AsyncDisposable {
	readonly #records: ReturnType<typeof readSnapshot>;
	readonly #signal: AbortSignal | undefined;

	constructor(file: string, { signal, onProgress }: CopyOptions) {
		this.#records = readSnapshot(file, (share) => onProgress?.({ phase: 'restoring', share }));
		this.#signal = signal;
	}

	/** Skips to the rows of a table, and yields that many. */
	async *batches(service: string, table: string, count: number): AsyncIterable<readonly Row[]> {
		for (let left = count; left > 0; ) {
			const record = await this.#next();
			if (record === undefined)
				throw new Error(`The snapshot ends before the rows of ${service}.${table}.`);
			if (!('table' in record) || record.service !== service || record.table !== table) continue;
			left -= record.rows.length;
			yield record.rows;
		}
	}

	/** Yields the lines of CRDTs, which come last. The checksum is checked at their end. */
	async *crdts(): AsyncIterable<{ readonly service: string; readonly crdt: string }> {
		for (let record = await this.#next(); record !== undefined; record = await this.#next()) {
			if ('crdt' in record) yield record;
		}
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.#records.return(undefined);
	}

	async #next(): Promise<Head | SnapshotRecord | undefined> {
		this.#signal?.throwIfAborted();
		return (await this.#records.next()).value;
	}
}
