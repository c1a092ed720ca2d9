import type { SqlRow } from 'flotilla/engine';
import type { Image, StoredTable } from '../oracles/reference-machine.ts';

/** One database of a reference run, with all that differs between the engines. See `ReferenceMachine`. */
export interface ReferenceDatabase {
	/** Whether a transaction that is rolled back may leave something, such as an advanced sequence. */
	readonly changesWithoutCommit: boolean;
	tables(): readonly StoredTable[];
	rows(sql: string): readonly SqlRow[];
	onCommit(listener: () => void): void;
	/** The image works with and without a running process. */
	save(): Image;
	/** Removes the connections and leases of a dead process, for which its successor would have to wait. */
	forgetProcess(): void;
	/**
	 * Makes each sequence of the app skip some ids. Call it without a process.
	 *
	 * @returns Whether the database has any.
	 */
	skipIds(nextGap: () => number): boolean;
}
