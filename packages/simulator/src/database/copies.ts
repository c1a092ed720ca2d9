import type { SqlRow } from 'flotilla/engine';
import type { SqliteValue } from 'flotilla/internal';
import type { EmbeddedStorage } from './embedded-storage.ts';
import { valuesText } from './values-text.ts';

/** The copies of a replicated database. Scenarios see the newest one. */
export class Copies {
	readonly #name: string;
	readonly #storages: ReadonlyMap<string, EmbeddedStorage>;

	/** @param storages By machine. */
	constructor(name: string, storages: ReadonlyMap<string, EmbeddedStorage>) {
		this.#name = name;
		this.#storages = new Map([...storages].filter(([, storage]) => storage.has(name)));
	}

	rows(sql: string, values: readonly SqliteValue[]): readonly SqlRow[] {
		const newest = [...this.#storages.values()].reduce((best, storage) =>
			this.#indexOf(storage) > this.#indexOf(best) ? storage : best,
		);
		return newest.rows(this.#name, sql, values);
	}

	/** Calls `listener` when the first copy has committed an entry. */
	onCommit(listener: () => void): void {
		let newest = Math.max(...[...this.#storages.values()].map((one) => this.#indexOf(one)));
		for (const storage of this.#storages.values()) {
			storage.onCommit(this.#name, () => {
				const index = this.#indexOf(storage);
				if (index <= newest) return;
				newest = index;
				listener();
			});
		}
	}

	/** @throws {Error} Two copies differ, perhaps only because one lags. */
	checkEqual(): void {
		const [first, ...others] = [...this.#storages].map(([machine, storage]) => ({
			machine,
			rows: this.#contentOf(storage),
		}));
		for (const { machine, rows } of others) {
			const [row] = first?.rows.symmetricDifference(rows) ?? [];
			if (row !== undefined) throw new Error(`${first?.machine} and ${machine} differ in ${row}`);
		}
	}

	#contentOf(storage: EmbeddedStorage): Set<string> {
		const rows = (sql: string) => storage.rows(this.#name, sql, []);
		const tables = rows(`select name from sqlite_schema where type = 'table'`);
		return new Set(
			tables.flatMap(({ name }) => {
				// A missing counter and one at 0 are the same.
				const where = name === 'sqlite_sequence' ? 'where seq > 0' : '';
				return rows(`select * from "${name}" ${where}`).map((row) => `${name} ${valuesText(row)}`);
			}),
		);
	}

	#indexOf(storage: EmbeddedStorage): number {
		return Number(storage.rows(this.#name, 'select entry from flotilla_applied', [])[0]?.entry);
	}
}
