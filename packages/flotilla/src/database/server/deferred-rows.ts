import type {
	BatchedRows,
	BatchKind,
	Dialect,
	SqlResult,
	SqlStatement,
} from '../../host/database.ts';
import { byteBatches } from '../byte-batches.ts';
import { platformTextOf } from './statement-traits.ts';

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

/** Keeps the batched rows of one server transaction until a statement needs them, or until it ends. */
export class DeferredRows {
	readonly #dialect: Dialect;
	readonly #entries: Entry[] = [];
	#savedLength = 0;
	#writtenSinceSavepoint: Entry[] = [];

	constructor(dialect: Dialect) {
		this.#dialect = dialect;
	}

	/** @param values Those of the statement that the rows replace. */
	add(batch: BatchedRows, values: SqlStatement['values']): void {
		let bytes = 0;
		for (const value of values) bytes += typeof value === 'string' ? value.length : 8;
		this.#entries.push({ batch, bytes, isWritten: false });
	}

	savepoint(): void {
		this.#savedLength = this.#entries.length;
		this.#writtenSinceSavepoint = [];
	}

	/** Drops the rows since the savepoint. Earlier rows that were written since then must be written again. */
	rollBackToSavepoint(): void {
		this.#entries.length = this.#savedLength;
		for (const entry of this.#writtenSinceSavepoint) entry.isWritten = false;
	}

	/** The writes that must precede a statement. */
	before({ strings, batchKey }: SqlStatement): readonly BatchWrite[] {
		const text = this.#entries.length === 0 ? '' : platformTextOf(strings);
		if (text === '') return [];
		const needed = this.#entries.filter(
			({ batch: { kind, key }, isWritten }) =>
				!isWritten &&
				(batchKey === undefined || key === undefined || key === batchKey) &&
				kind.tables.test(text),
		);
		return kindsOf(needed).flatMap((kind) => this.#insert(kind));
	}

	/** The writes that must precede PREPARE TRANSACTION. */
	beforePrepare(): readonly BatchWrite[] {
		return kindsOf(this.#entries).flatMap((kind) => this.#insert(kind));
	}

	/** The writes that must directly precede COMMIT. */
	beforeCommit(): readonly BatchWrite[] {
		const kinds = kindsOf(this.#entries);
		return [
			...kinds.flatMap((kind) => (kind.insertLast === undefined ? this.#insert(kind) : [])),
			...kinds.flatMap((kind) => (kind.insertLast === undefined ? [] : this.#insertLast(kind))),
		];
	}

	#insert(kind: BatchKind): readonly BatchWrite[] {
		return this.#take(kind).map((rows) => ({ statement: kind.insert(rows, this.#dialect) }));
	}

	#insertLast(kind: BatchKind): readonly BatchWrite[] {
		const batches = this.#take(kind);
		return (batches.length === 0 ? [[]] : batches).flatMap((rows) => {
			const onResult = (result: SqlResult): void => kind.inserted?.(rows, result);
			const statements = kind.insertLast?.(rows, this.#dialect) ?? [];
			return statements.map((statement) => ({ statement, onResult }));
		});
	}

	/** Returns the rows for each statement. They become one parameter, whose size both sides limit. */
	#take(kind: BatchKind): readonly (readonly unknown[])[] {
		const taken = this.#entries.filter(({ isWritten, batch }) => !isWritten && batch.kind === kind);
		for (const entry of taken) {
			entry.isWritten = true;
			this.#writtenSinceSavepoint.push(entry);
		}
		const batches = byteBatches(taken, ({ bytes }) => bytes);
		return batches.map((entries) => entries.flatMap(({ batch }) => batch.rows));
	}
}

function kindsOf(entries: readonly Entry[]): readonly BatchKind[] {
	return [...new Set(entries.map(({ batch }) => batch.kind))];
}
