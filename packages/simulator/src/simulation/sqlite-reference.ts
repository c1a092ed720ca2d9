import type { SqlRow } from 'flotilla/engine';
import type { SimulatedSqlite } from '../database/simulated-sqlite.ts';
import type { Image, StoredTable } from '../oracles/reference-machine.ts';
import { textOf } from '../recording/recording.ts';
import type { ReferenceDatabase } from './reference-database.ts';

const ROW_ID = 'flotilla_row';

/** An embedded database in a reference run. Its image is a copy of its file. */
export class SqliteReference implements ReferenceDatabase {
	readonly changesWithoutCommit = false;
	readonly #file: SimulatedSqlite;

	constructor(file: SimulatedSqlite) {
		this.#file = file;
	}

	tables(): readonly StoredTable[] {
		return this.#namesOf("select name from pragma_table_list where type = 'table' order by name")
			.filter((name) => !name.startsWith('sqlite_'))
			.map((name) => this.#tableOf(name));
	}

	rows(sql: string): readonly SqlRow[] {
		return this.#file.committedRows(sql);
	}

	onCommit(listener: () => void): void {
		this.#file.onCommit(listener);
	}

	save(): Image {
		const bytes = this.#file.serialize();
		return () => this.#file.replace(bytes);
	}

	/** The connection has died with its process, and the platform needs no leases here. */
	forgetProcess(): void {}

	skipIds(nextGap: () => number): boolean {
		const names = this.#namesOf(
			"select name from sqlite_schema where type = 'table' and sql like '%autoincrement%' and name not like 'flotilla%'",
		);
		if (names.length === 0) return false;
		const connection = this.#file.connect();
		const update = connection.prepare('update sqlite_sequence set seq = seq + ? where name = ?');
		for (const name of names) {
			const values = [BigInt(nextGap()), name];
			if (update.run(values) === 0)
				connection.prepare('insert into sqlite_sequence (seq, name) values (?, ?)').run(values);
		}
		return true;
	}

	#tableOf(name: string): StoredTable {
		const keyColumns = this.#namesOf(
			`select name from pragma_table_info('${name.replaceAll("'", "''")}') where pk > 0`,
		);
		const columns = keyColumns.length > 0 ? '*' : `rowid as ${ROW_ID}, *`;
		const query = `select ${columns} from "${name.replaceAll('"', '""')}"`;
		const entryOf = ({ [ROW_ID]: id, ...row }: SqlRow): [string, SqlRow] => [
			textOf(id ?? keyColumns.map((column) => row[column])),
			row,
		];
		return { name, read: () => new Map(this.rows(query).map(entryOf)) };
	}

	#namesOf(query: string): readonly string[] {
		return this.rows(query).map(({ name }) => String(name));
	}
}
