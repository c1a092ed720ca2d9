import type { SqlResult, SqlStatement } from '../../../host/database.ts';
import {
	askUnchanged,
	type CatalogueObject,
	lookUp,
	type ObjectName,
	objectsOf,
} from './catalogue-queries.ts';
import type { KnownObjects, Reach } from './reach.ts';

/** Statements with generated names could fill the memory. */
const NAMES_MAX = 50_000;

const schemas: ObjectName = { kind: 'schemas', name: '' };

/** The part of a database's catalogue that this process has read. A changed schema gets a new one. */
export class Catalogue {
	readonly #ask: (statement: SqlStatement) => Promise<SqlResult>;
	readonly #byName = new Map<string, readonly CatalogueObject[]>();

	/** @param ask Runs a statement as a snapshot. */
	constructor(ask: (statement: SqlStatement) => Promise<SqlResult>) {
		this.#ask = ask;
	}

	readonly known: KnownObjects = (name) => this.#byName.get(keyOf(name));

	/** Looks up names until no walk misses one. Rejects with the errors of a snapshot. */
	async complete(walks: readonly ((known: KnownObjects) => Reach)[]): Promise<readonly Reach[]> {
		for (;;) {
			const reaches = walks.map((walk) => walk(this.known));
			const missing = reaches.flatMap((reach) => reach.missing);
			if (missing.length === 0) return reaches;
			// Their stamps change with each new object, which a name may mean from then on.
			if (this.known(schemas) === undefined) await this.#read([schemas]);
			await this.#read([...new Map(missing.map((name) => [keyOf(name), name])).values()]);
		}
	}

	/** Whether all that it has read is still true. Rejects with the errors of a snapshot. */
	async isCurrent(): Promise<boolean> {
		if (this.#byName.size > NAMES_MAX) return false;
		const objects = [...this.#byName.values()].flat().filter(({ stamp }) => stamp !== 0);
		if (objects.length === 0) return true;
		const { rows } = await this.#ask(askUnchanged(objects));
		return rows[0]?.is_same === true;
	}

	async #read(names: readonly ObjectName[]): Promise<void> {
		for (const [kind, ofKind] of Map.groupBy(names, (name) => name.kind)) {
			const { rows } = await this.#ask(lookUp(kind, ofKind));
			for (const [index, objects] of objectsOf(rows, ofKind.length).entries())
				this.#byName.set(keyOf(ofKind[index] as ObjectName), objects);
		}
	}
}

function keyOf({ kind, schema, name }: ObjectName): string {
	return `${kind}\0${schema ?? ''}\0${name}`;
}
