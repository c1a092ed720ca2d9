import type { SqliteFile } from '../../database/sqlite/sqlite-database.ts';
import type { LogEntry, ReplicatedState } from '../consensus/replica.ts';
import type { MemberPosition } from './admin-contract.ts';
import { checkFormat, decodeEntry, encodeLine, format } from './entry.ts';
import type { GroupClock } from './group-clock.ts';
import { type Numbered, Store } from './store.ts';

export interface StoresParts {
	readonly openFile: (database: string) => Promise<SqliteFile>;
	readonly clock: GroupClock;
	/** Called when `appliedIndex` has grown. */
	readonly advanced: () => void;
	/** Called when the log and its snapshot may have rows that must be forgotten. */
	readonly purged: () => void;
}

/** A snapshot is lines of JSON: one for the whole, then for each database one with its name, and its SQL. */
type Line =
	| { readonly format: number; readonly index: number; readonly atMs: number }
	| { readonly database: string; readonly index: number }
	| string;

/**
 * The state behind the log: all databases that it names, also those of services that this version lacks.
 *
 * Each database has its own index, so they need not commit together. Every start goes through the snapshot and the
 * log, and each database skips the part that it has.
 */
export class Stores implements ReplicatedState {
	readonly #parts: StoresParts;
	readonly #stores = new Map<string, Promise<Store>>();
	#index = 0;

	constructor(parts: StoresParts) {
		this.#parts = parts;
	}

	open(database: string): Promise<Store> {
		let store = this.#stores.get(database);
		store ??= this.#parts.openFile(database).then(Store.open);
		this.#stores.set(database, store);
		return store;
	}

	/** The names of all databases. */
	get names(): readonly string[] {
		return [...this.#stores.keys()];
	}

	appliedIndex(): number {
		return this.#index;
	}

	/** @param seen The last entry that a reader of the files has seen in each database. */
	async positionOf(seen: MemberPosition['entries']): Promise<MemberPosition> {
		const stores = new Map(
			(await Promise.all(this.#stores.values())).map((one) => [one.file.name, one]),
		);
		const position = Math.max(0, ...Object.values(seen));
		return {
			entries: Object.fromEntries([...stores].map(([name, { index }]) => [name, index])),
			isOneMoment:
				position <= this.#index &&
				Object.entries(seen).every(([name, entry]) => stores.get(name)?.isStateAt(entry, position)),
		};
	}

	async apply(entries: readonly LogEntry[]): Promise<void> {
		const decoded = entries.map(({ index, data }) => ({ index, entry: decodeEntry(data) }));
		const byDatabase = Map.groupBy(decoded, ({ entry }) => entry.database);
		const applying = [...byDatabase].map(async ([database, own]) => {
			const store = await this.open(database);
			const numbered = own.flatMap(({ index, entry }): Numbered[] =>
				entry.kind === 'changes' ? [{ index, changes: entry }] : [],
			);
			for (const { changes } of numbered) this.#parts.clock.witness(changes.atMs);
			await store.apply(numbered);
			if (!own.some(({ entry }) => entry.kind === 'purge')) return;
			store.local.purge();
			this.#parts.purged();
		});
		await Promise.all(applying);
		this.#advance(entries.at(-1)?.index ?? 0);
	}

	async *snapshot(): AsyncGenerator<Uint8Array> {
		yield encodeLine({ format, index: this.#index, atMs: this.#parts.clock.nowMs() });
		for (const [database, store] of this.#stores) {
			for await (const part of (await store).dump()) {
				yield encodeLine(typeof part === 'number' ? { database, index: part } : part);
			}
		}
	}

	async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
		const lines = linesOf(chunks);
		const read = async (): Promise<Line | undefined> => (await lines.next()).value;
		let next = await read();
		async function* statements(): AsyncGenerator<string> {
			for (; typeof next === 'string'; next = await read()) yield next;
		}
		let index = 0;
		while (next !== undefined) {
			const line = next;
			next = await read();
			if (typeof line === 'string') continue;
			if ('database' in line) {
				const store = await this.open(line.database);
				if (store.index < line.index) await store.restore(statements());
			} else {
				checkFormat(line.format);
				this.#parts.clock.witness(line.atMs);
				index = line.index;
			}
		}
		this.#advance(index);
	}

	async clear(): Promise<void> {
		for (const store of this.#stores.values()) await (await store).clear();
	}

	async close(): Promise<void> {
		for (const opened of await Promise.allSettled(this.#stores.values())) {
			if (opened.status === 'fulfilled') await opened.value.local.close();
		}
	}

	#advance(index: number): void {
		this.#index = Math.max(this.#index, index);
		this.#parts.advanced();
	}
}

async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Line, undefined> {
	const decoder = new TextDecoder();
	let rest = '';
	for await (const chunk of chunks) {
		const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
		rest = lines.pop() ?? '';
		for (const line of lines) yield JSON.parse(line);
	}
	return undefined;
}
