import type { CopyOptions } from '../options.ts';
import { readSnapshot } from './file.ts';
import type { Head, Row, SnapshotRecord } from './format.ts';

/** Reads a verified snapshot once more, part by part. */
export class RecordCursor implements AsyncDisposable {
	readonly #open: () => ReturnType<typeof readSnapshot>;
	readonly #services: readonly string[];
	readonly #signal: AbortSignal | undefined;
	#records: ReturnType<typeof readSnapshot>;
	#serviceIndex = 0;

	/** @param services Their names, in the order of the file. */
	constructor(file: string, services: readonly string[], { signal, onProgress }: CopyOptions) {
		this.#open = () => readSnapshot(file, (share) => onProgress?.({ phase: 'restoring', share }));
		this.#records = this.#open();
		this.#services = services;
		this.#signal = signal;
	}

	/** Skips to the rows of a table, and yields that many. For an earlier service, it reads the file from its start. */
	async *batches(service: string, table: string, count: number): AsyncIterable<readonly Row[]> {
		if (this.#services.indexOf(service) < this.#serviceIndex) {
			await this.#records.return(undefined);
			this.#records = this.#open();
		}
		this.#serviceIndex = this.#services.indexOf(service);
		for (let left = count; left > 0;) {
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
