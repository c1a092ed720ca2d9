import type {
	BatchedRows,
	BatchKind,
	Dialect,
	SqlResult,
	SqlStatement,
} from '../../host/database.ts';
import { platformTextOf } from './statement-traits.ts';

/** A statement that writes deferred rows. */
export interface BatchWrite {
	readonly statement: SqlStatement;
	readonly onResult?: (result: SqlResult) => void;
}

interface Entry {
	readonly batch: BatchedRows;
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

	add(batch: BatchedRows): void {
		this.#entries.push({ batch, isWritten: false });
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
		const rows = this.#take(kind);
		return rows.length === 0 ? [] : [{ statement: kind.insert(rows, this.#dialect) }];
	}

	#insertLast(kind: BatchKind): readonly BatchWrite[] {
		const rows = this.#take(kind);
		const onResult = (result: SqlResult): void => kind.inserted?.(rows, result);
		const statements = kind.insertLast?.(rows, this.#dialect) ?? [];
		return statements.map((statement) => ({ statement, onResult }));
	}

	#take(kind: BatchKind): readonly unknown[] {
		const rows: unknown[] = [];
		for (const entry of this.#entries) {
			if (entry.isWritten || entry.batch.kind !== kind) continue;
			entry.isWritten = true;
			this.#writtenSinceSavepoint.push(entry);
			for (const row of entry.batch.rows) rows.push(row);
		}
		return rows;
	}
}

function kindsOf(entries: readonly Entry[]): readonly BatchKind[] {
	return [...new Set(entries.map(({ batch }) => batch.kind))];
}
