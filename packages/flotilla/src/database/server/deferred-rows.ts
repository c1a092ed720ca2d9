import type {
	BatchedRows,
	BatchKind,
	Dialect,
	SavepointOperation,
	SqlResult,
	SqlStatement,
} from '../../host/database.ts';
import { descriptionOf, mayUseTable } from '../../sql/describe.ts';
import { byteBatches } from '../rows/byte-batches.ts';

/** A statement that writes deferred rows. */
export interface BatchWrite {
	readonly statement: SqlStatement;
	readonly onResult?: (result: SqlResult) => void;
}

interface Entry {
	readonly batch: BatchedRows;
	/** About the size of its rows. */
	readonly bytes: number;
	isWritten: boolean;
}

/** The lengths of the lists of `DeferredRows`. */
interface Savepoint {
	readonly entries: number;
	readonly written: number;
}

const noWrites: readonly BatchWrite[] = [];
const beginning: Savepoint = { entries: 0, written: 0 };

/** Keeps the batched rows of one server transaction until a statement needs them, or until it ends. */
export class DeferredRows {
	readonly #dialect: Dialect;
	readonly #entries: Entry[] = [];
	/** The entries in the order in which they were written. */
	readonly #written: Entry[] = [];
	#ofMember: Savepoint = beginning;
	/** The kinds of the entries, in their order. */
	#kinds: BatchKind[] = [];
	/** The savepoints of the running function, by depth. */
	readonly #nested: Savepoint[] = [];

	constructor(dialect: Dialect) {
		this.#dialect = dialect;
	}

	/** @param values Those of the statement that the rows replace. */
	add(batch: BatchedRows, values: SqlStatement['values']): void {
		let bytes = 0;
		for (const value of values) bytes += typeof value === 'string' ? value.length : 8;
		this.#entries.push({ batch, bytes, isWritten: false });
		if (!this.#kinds.includes(batch.kind)) this.#kinds.push(batch.kind);
	}

	/** Called before each member. */
	savepoint(): void {
		this.#ofMember = this.#present();
	}

	/** Drops the rows of the running member. */
	rollBackToSavepoint(): void {
		this.#returnTo(this.#ofMember);
	}

	/** Follows the savepoints of the running function. */
	nest({ action, depth }: SavepointOperation): void {
		if (action === 'create') this.#nested[depth] = this.#present();
		else if (action === 'rollback') this.#returnTo(this.#nested[depth] as Savepoint);
	}

	#present(): Savepoint {
		return { entries: this.#entries.length, written: this.#written.length };
	}

	/** Drops the later rows. Earlier rows that were written since then must be written again. */
	#returnTo({ entries, written }: Savepoint): void {
		this.#entries.length = entries;
		this.#kinds = kindsOf(this.#entries);
		for (const entry of this.#written.splice(written)) entry.isWritten = false;
	}

	/** The writes that must precede a statement. */
	before({ strings, batchKey }: SqlStatement): readonly BatchWrite[] {
		if (this.#entries.length === 0) return noWrites;
		const description = descriptionOf(strings, this.#dialect);
		const named = this.#kinds.filter(({ tables }) =>
			tables.some((table) => mayUseTable(description, table)),
		);
		if (named.length === 0) return noWrites;
		const needed = this.#entries.filter(
			({ batch: { kind, key }, isWritten }) =>
				!isWritten &&
				(batchKey === undefined || key === undefined || key === batchKey) &&
				named.includes(kind),
		);
		return needed.length === 0 ? noWrites : this.#write(kindsOf(needed));
	}

	/** The writes that must precede PREPARE TRANSACTION. */
	beforePrepare(): readonly BatchWrite[] {
		return this.#write(this.#kinds);
	}

	/** The writes that must directly precede COMMIT. */
	beforeCommit(): readonly BatchWrite[] {
		if (this.#kinds.length === 0) return noWrites;
		const writes = this.#write(this.#kinds.filter(({ insertLast }) => insertLast === undefined));
		for (const kind of this.#kinds) {
			if (kind.insertLast !== undefined) writes.push(...this.#insertLast(kind));
		}
		return writes;
	}

	#write(kinds: readonly BatchKind[]): BatchWrite[] {
		const writes: BatchWrite[] = [];
		for (const kind of kinds) {
			for (const rows of this.#take(kind))
				writes.push({ statement: kind.write(rows, this.#dialect) });
		}
		return writes;
	}

	#insertLast(kind: BatchKind): readonly BatchWrite[] {
		const batches = this.#take(kind);
		const writes: BatchWrite[] = [];
		for (const rows of batches.length === 0 ? [[]] : batches) {
			const onResult = (result: SqlResult): void => kind.inserted?.(rows, result);
			for (const statement of kind.insertLast?.(rows, this.#dialect, batches.length > 1) ?? [])
				writes.push({ statement, onResult });
		}
		return writes;
	}

	/** Returns the rows for each statement. They become one parameter, whose size both sides limit. */
	#take(kind: BatchKind): readonly (readonly unknown[])[] {
		const taken = this.#entries.filter(({ isWritten, batch }) => !isWritten && batch.kind === kind);
		for (const entry of taken) {
			entry.isWritten = true;
			this.#written.push(entry);
		}
		const [only] = taken;
		if (only !== undefined && taken.length === 1) return [only.batch.rows];
		const batches = byteBatches(taken, ({ bytes }) => bytes);
		return batches.map((entries) => entries.flatMap(({ batch }) => batch.rows));
	}
}

function kindsOf(entries: readonly Entry[]): BatchKind[] {
	return [...new Set(entries.map(({ batch }) => batch.kind))];
}
