import type { SqlResult, SqlRow } from '../../host/database.ts';

const noRows: readonly SqlRow[] = [];

/** The result of a write that notices whether it is read. */
export class LazyResult implements SqlResult {
	readonly rows: readonly SqlRow[] = noRows;
	readonly isLazy: boolean = true;
	readonly #read: () => number;

	constructor(read: () => number) {
		this.#read = read;
	}

	get changes(): number {
		return this.#read();
	}
}
