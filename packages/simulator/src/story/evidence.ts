import type { SqlRow, SqlStatement } from 'flotilla/engine';
import { isPromise } from '../kernel/assertions.ts';
import { identifiersIn, isKeyColumn } from './word-lists.ts';

/** A query of a check on the committed data. */
export interface CheckRead {
	/** See `RecordedTransaction.database`. */
	readonly database: string;
	readonly statement: SqlStatement;
	readonly rows: readonly SqlRow[];
}

const READS_MAX = 50;
const CANDIDATES_MAX = 300;

/** Remembers the rows that the checks of a scenario have read. */
export class Evidence {
	#reads: CheckRead[] = [];
	/** Rows with one of these identifiers are left out of all results. */
	#hidden: ReadonlySet<string> = new Set();

	/** The reads since `begin`. */
	get reads(): readonly CheckRead[] {
		return this.#reads;
	}

	/** Called before each evaluation of a check. */
	begin(): void {
		this.#reads = [];
	}

	/** Notes a read. Returns the rows that the check may see. */
	read(read: CheckRead): readonly SqlRow[] {
		if (this.#hidden.size > 0) {
			return read.rows.filter((row) => !identifiersIn(row).some((id) => this.#hidden.has(id)));
		}
		if (this.#reads.push(read) > READS_MAX) {
			// A query in a loop must not displace the one whose rows the loop visits.
			const oldest = this.#reads.findIndex(
				({ statement }) => statement.strings.join() === read.statement.strings.join(),
			);
			this.#reads.splice(oldest < READS_MAX ? oldest : 0, 1);
		}
		return read.rows;
	}

	/**
	 * Finds the rows that a check objects to, if it compares many: the check holds as soon as they are hidden.
	 *
	 * @param holds Evaluates the check.
	 * @returns The identifiers of the first of them; none if no rows can be blamed.
	 */
	blame(reads: readonly CheckRead[], holds: () => unknown): readonly string[] {
		const keys = reads.flatMap(({ rows }) => rows.flatMap(keysOf));
		const candidates = [...new Set(keys)].slice(0, CANDIDATES_MAX);
		const holdsWithout = (hidden: readonly string[]): boolean => {
			this.#hidden = new Set(hidden);
			const result = hidden.length > 0 && holds();
			this.#hidden = new Set();
			return result === true && !isPromise(result);
		};
		if (!holdsWithout(candidates)) return [];
		// Common keys, such as a tenant, go first: they would hide the culprit among many others.
		const countOf = (key: string): number => keys.filter((one) => one === key).length;
		let needed = candidates;
		for (const key of candidates.toSorted((left, right) => countOf(right) - countOf(left))) {
			const others = needed.filter((one) => one !== key);
			if (holdsWithout(others)) needed = others;
		}
		return needed.length === candidates.length && needed.length > 1 ? [] : needed.slice(0, 1);
	}
}

function keysOf(row: SqlRow): readonly string[] {
	return Object.entries(row).flatMap(([column, value], index) =>
		index === 0 || isKeyColumn(column) ? identifiersIn(value, column) : [],
	);
}
