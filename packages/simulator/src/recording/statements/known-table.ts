import type { Table } from '../../database/table-uses.ts';

/** Makes `balance_minor` and `balanceMinor` equal. */
export function fieldKeyOf(name: string): string {
	return name.replaceAll('_', '').toLowerCase();
}

/** A table as its catalogue declares it, and as the statements of a run have used it so far. Names are in lower case. */
export class KnownTable {
	#table: Table;
	readonly #selecting = new Set<string>();
	readonly #assigned = new Set<string>();
	/** The handlers that have inserted rows. */
	readonly #inserters = new Set<string>();

	constructor(table: Table) {
		this.#table = table;
	}

	get declared(): Table {
		return this.#table;
	}

	/** In their order. */
	get columns(): readonly string[] {
		return this.#table.columns.map((column) => column.toLowerCase());
	}

	/** Its primary key, if that is one column. */
	get uniqueKey(): string | undefined {
		const [only, other] = this.#table.primaryKey;
		return other === undefined ? only?.toLowerCase() : undefined;
	}

	/** Whether several handlers add rows to it, and none updates one. */
	get isLog(): boolean {
		return this.#inserters.size > 1 && this.#assigned.size === 0;
	}

	/** Whether a column names rows: it is part of a declared key, or statements select by it and none changes it. */
	isKey(column: string): boolean {
		const name = fieldKeyOf(column);
		if (this.#selecting.has(name) && !this.#assigned.has(name)) return true;
		return this.#table.keys.some((key) => fieldKeyOf(key) === name);
	}

	/** Takes its description after a migration. */
	redeclare(table: Table): void {
		this.#table = table;
	}

	noteSelecting(column: string): void {
		const name = fieldKeyOf(column);
		if (this.#table.columns.some((own) => fieldKeyOf(own) === name)) this.#selecting.add(name);
	}

	noteAssigned(column: string): void {
		this.#assigned.add(fieldKeyOf(column));
	}

	noteInserter(handler: string): void {
		this.#inserters.add(handler);
	}
}
