import { isUtf8 } from 'node:buffer';
import { DatabaseSync, type SQLInputValue, type SQLOutputValue } from 'node:sqlite';
import type { Service } from 'flotilla';
import {
	integerValue,
	isInvalidText,
	type Row,
	type Sequence,
	type Table,
	type Value,
} from '../snapshot/format.ts';
import { quoted, type TableWriter } from '../tables.ts';

/** A separate connection to the file of a service. */
export class SqliteTables implements TableWriter, Disposable {
	readonly dialect = 'sqlite';
	readonly connection: DatabaseSync;
	/** Whether the service may rely on `rowid`, as an index for full-text search does. */
	readonly #keepsRowIds: boolean;

	constructor(directory: string, { contract, database }: Service, access: 'read' | 'write') {
		// The defensive mode would protect the tables behind a virtual one.
		const options = {
			readOnly: access === 'read',
			timeout: 5_000,
			enableForeignKeyConstraints: false,
			defensive: false,
		};
		this.connection = new DatabaseSync(`${directory}/${contract.name}.sqlite`, options);
		this.connection.exec(
			'pragma trusted_schema = off; pragma case_sensitive_like = on; pragma secure_delete = on; pragma synchronous = full',
		);
		this.#keepsRowIds = database?.dialect === 'sqlite';
	}

	/** Commits the changes of `work`, which fire no triggers. After an error, closing rolls them back. */
	async replace(work: (writer: TableWriter) => Promise<void>): Promise<void> {
		const { connection } = this;
		connection.exec('begin immediate');
		const triggers = connection
			.prepare("select name, sql from sqlite_schema where type = 'trigger' order by rowid")
			.all();
		for (const { name } of triggers) connection.exec(`drop trigger ${quoted(String(name))}`);
		await work(this);
		for (const { sql } of triggers) connection.exec(String(sql));
		connection.exec('commit');
	}

	async tables(): Promise<readonly Table[]> {
		const tables = this.connection.prepare(`
			select name, wr from pragma_table_list
			where schema = 'main' and type in ('table', 'shadow') and name not glob 'sqlite_*' order by name`);
		const columns = this.connection.prepare(
			'select name, lower(type) as type from pragma_table_xinfo(?) where hidden = 0',
		);
		return tables.all().map(({ name, wr: lacksRowIds }) => {
			const stored = columns
				.all(String(name))
				.map((one) => ({ name: String(one.name), type: String(one.type) }));
			return {
				name: String(name),
				columns:
					this.#keepsRowIds && !lacksRowIds
						? [{ name: '_rowid_', type: 'integer' }, ...stored]
						: stored,
			};
		});
	}

	async count({ name }: Table): Promise<number> {
		return Number(
			this.connection.prepare(`select count(*) as count from ${quoted(name)}`).get()?.count,
		);
	}

	*rows(table: Table): Iterable<Row> {
		let count = 0;
		for (const row of this.#select(`${columnsOf(table)} from ${quoted(table.name)}`)) {
			// The driver replaces bytes that are not UTF-8.
			if (row.some((value) => typeof value === 'string' && value.includes('\ufffd')))
				return yield* this.#exactRows(table, count);
			count++;
			yield row.map(portable);
		}
	}

	/** Also reads the bytes of each text, which is slower. */
	*#exactRows(table: Table, offset: number): Iterable<Row> {
		const names = table.columns.map(({ name }) => quoted(name));
		const texts = names.map((name) => `iif(typeof(${name}) = 'text', cast(${name} as blob), null)`);
		for (const row of this.#select(`${names}, ${texts} from ${quoted(table.name)}`, offset)) {
			yield row.slice(0, names.length).map((value, index) => {
				const bytes = row[names.length + index] as Uint8Array | null;
				return bytes === null || isUtf8(bytes)
					? portable(value)
					: { base64: Buffer.from(bytes).toString('base64'), isText: true };
			});
		}
	}

	/** Yields the rows in the order of the table itself. */
	*#select(columnsFromTable: string, offset = 0): Iterable<readonly SQLOutputValue[]> {
		const select = this.connection.prepare(
			`select ${columnsFromTable} not indexed limit -1 offset ${offset}`,
		);
		select.setReadBigInts(true);
		select.setReturnArrays(true);
		for (const row of select.iterate()) yield Object.values(row);
	}

	async sequences(): Promise<readonly Sequence[]> {
		const rows = this.connection
			.prepare('select name, cast(seq as text) as value from sqlite_sequence where seq > 0')
			.all();
		return rows.map(({ name, value }) => ({
			name: String(name),
			table: String(name),
			value: String(value),
		}));
	}

	async run(statement: string): Promise<void> {
		this.connection.exec(statement);
	}

	clear({ name }: Table): Promise<void> {
		return this.run(`delete from ${quoted(name)}`);
	}

	async insert(table: Table, rows: readonly Row[]): Promise<void> {
		const prepare = (values: readonly string[]) =>
			this.connection.prepare(
				`insert into ${quoted(table.name)} (${columnsOf(table)}) values (${values})`,
			);
		const usual = prepare(table.columns.map(() => '?'));
		for (const row of rows) {
			const insert = row.some(isInvalidText)
				? prepare(row.map((value) => (isInvalidText(value) ? 'cast(? as text)' : '?')))
				: usual;
			insert.run(...row.map(parameterOf));
		}
	}

	async advance(sequences: readonly Sequence[]): Promise<void> {
		const update = this.connection.prepare(
			'update sqlite_sequence set seq = max(seq, ?) where name = ?',
		);
		const insert = this.connection.prepare('insert into sqlite_sequence (seq, name) values (?, ?)');
		for (const { table, value } of sequences) {
			if (table !== null && update.run(BigInt(value), table).changes === 0)
				insert.run(BigInt(value), table);
		}
	}

	[Symbol.dispose](): void {
		this.connection.close();
	}
}

function columnsOf({ columns }: Table): string {
	return columns.map(({ name }) => quoted(name)).join();
}

function portable(value: SQLOutputValue): Value {
	if (value === null || typeof value === 'string') return value;
	if (typeof value === 'bigint') return integerValue(value);
	return typeof value === 'number'
		? { real: String(value) }
		: { base64: Buffer.from(value).toString('base64') };
}

function parameterOf(value: Value): SQLInputValue {
	if (value === null || typeof value === 'string') return value;
	if (typeof value === 'number') return BigInt(value);
	if ('integer' in value) return BigInt(value.integer);
	return 'real' in value ? Number(value.real) : Buffer.from(value.base64, 'base64');
}
