import type { OpenDatabaseOptions, RandomSource, ServerDatabase, SqlRow } from 'flotilla/engine';
import type {
	ChangesetConnection,
	currentContext,
	EmbeddedDatabases,
	makeDurable,
	SqliteDatabase,
	SqliteFile,
	SqliteValue,
} from 'flotilla/internal';
import { defaultLimits } from 'flotilla/internal';
import { clockOf } from '../kernel/clock.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { truncated } from '../kernel/truncated.ts';
import { SimulatedSqlite } from './simulated-sqlite.ts';
import type { TableUses } from './table-uses.ts';
import { valuesText } from './values-text.ts';

/** The database engines of a process, which has its own copy of the platform's modules. */
export interface OwnEngine {
	readonly ServerDatabase: typeof ServerDatabase;
	readonly SqliteDatabase: typeof SqliteDatabase;
	readonly makeDurable: typeof makeDurable;
	readonly currentContext: typeof currentContext;
}

/** The databases on the disk of one machine. They outlive its processes. */
export class EmbeddedStorage {
	readonly #kernel: Kernel;
	readonly #files = new Map<string, SimulatedSqlite>();
	readonly #images: ReadonlyMap<string, Uint8Array> | undefined;
	readonly #random: RandomSource;
	/** The last process that opened a database. */
	#user: SimulatedProcess | undefined;
	#wallMs: () => number = () => 0;

	/** @param images The initial content of some databases. */
	constructor(kernel: Kernel, machine: string, images?: ReadonlyMap<string, Uint8Array>) {
		this.#images = images;
		this.#kernel = kernel;
		this.#random = kernel.chance.stream(`embedded databases of ${machine}`);
	}

	/**
	 * Returns the databases for a process of the machine, which opens them with its own copy of the
	 * engine.
	 */
	databasesOf(process: SimulatedProcess, engine: OwnEngine): EmbeddedDatabases {
		this.#wallMs = () => process.wallMs();
		const clock = clockOf(this.#kernel, process);
		const connect = (
			name: string,
			{ declaration, rerunShare = 0, limits = defaultLimits }: OpenDatabaseOptions,
		): SqliteFile => {
			this.#user = process;
			const writer = traced(this.#kernel, process, this.file(name).connect());
			engine.makeDurable(writer);
			const rerun = (): boolean => process.random.next() < rerunShare;
			return {
				name,
				clock,
				endOfTurn: (check) => this.#kernel.atEndOfEvent(process, check),
				writer,
				queuedMax: limits.queuedTransactions,
				groupCommit: declaration?.groupCommit,
				...(rerunShare > 0 && { rerun }),
			};
		};
		return {
			open: async (name, options) => new engine.SqliteDatabase(connect(name, options)),
			openFile: async (name, options) => connect(name, options),
		};
	}

	has(name: string): boolean {
		return this.#files.has(name);
	}

	rows(name: string, sql: string, values: readonly SqliteValue[]): readonly SqlRow[] {
		return this.file(name).rows(sql, values);
	}

	usesOf(name: string, sql: string): TableUses | undefined {
		return this.#files.get(name)?.usesOf(sql);
	}

	onCommit(name: string, listener: () => void): void {
		this.file(name).onCommit(listener);
	}

	/**
	 * Rolls back everything that a dead process had open. After a power loss, unsynced data may be
	 * lost.
	 */
	died(process: SimulatedProcess | undefined, how: 'crash' | 'power-loss'): void {
		// The lock on the data directory may have kept this process out, while its twin keeps running.
		if (how === 'crash' && process !== this.#user) return;
		for (const file of this.#files.values()) {
			if (how === 'crash') file.disconnect();
			else file.losePower(this.#random);
		}
	}

	close(): void {
		for (const file of this.#files.values()) file.close();
	}

	file(name: string): SimulatedSqlite {
		const surroundings = { wallMs: () => this.#wallMs(), uint32: () => this.#random.uint32() };
		return this.#files.getOrInsertComputed(
			name,
			() => new SimulatedSqlite(surroundings, this.#images?.get(name)),
		);
	}
}

/** Adds statements and their results to the trace, as a database machine does. */
function traced(
	kernel: Kernel,
	{ machine }: SimulatedProcess,
	connection: ChangesetConnection,
): ChangesetConnection {
	const note = (sql: string, result: string): void => {
		const words = (): string =>
			`${truncated(sql.replaceAll(/\s+/g, ' ').trim(), 200)} → ${truncated(result, 120)}`;
		kernel.note(machine, 'sql', `${sql}${result}`, words);
	};
	return {
		get inTransaction() {
			return connection.inTransaction;
		},
		prepare: (sql) => {
			const { columns, all, run } = connection.prepare(sql);
			return {
				columns,
				all: (values, form) => {
					const rows = all(values, form);
					note(sql, valuesText([values, rows]));
					return rows;
				},
				run: (values) => {
					const changes = run(values);
					note(sql, valuesText([values, changes]));
					return changes;
				},
			};
		},
		exec: (sql) => {
			connection.exec(sql);
			note(sql, '');
		},
		recordChanges: () => connection.recordChanges(),
		applyChanges: (changes) => {
			connection.applyChanges(changes);
			note('apply changes', `${changes.length} bytes`);
		},
		close: () => connection.close(),
	};
}
