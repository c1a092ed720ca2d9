import type { Service } from 'flotilla';
import { shapeOf } from './sql-shape.ts';

const TABLE = /^(?:create|alter) table (?:if (?:not )?exists )?(?:only )?(?:\w+\.)?(\w+)/;

type Trait = 'default tenant' | 'unique id' | 'action on delete';

const PATTERNS: Readonly<Record<Trait, RegExp>> = {
	/** Its inserts need not name the tenant, as is usual with row-level security. */
	'default tenant': /\bdefault [^,]*?\b(?:current_setting|[\w.]*tenant\w*) ?\(/,
	/** Its primary key is the column `id` alone. */
	'unique id': /[(,] ?id [^,]*\bprimary key|\bprimary key ?\( ?id ?\)/,
	/** A deletion in another table changes its rows, without a statement that shows it. */
	'action on delete': /\bon delete (?:set |cascade)/,
};

/** The properties of tables that their migrations show, as far as patterns find them. */
export class TableTraits {
	readonly #found = new Set<string>();

	add({ contract, migrations = [] }: Service): void {
		const statements = migrations
			.map(({ sql }) => (typeof sql === 'string' ? sql : sql.postgres))
			.filter((script) => /\btable\b/i.test(script))
			.flatMap((script) => shapeOf([script]).text.split(/ ?; ?/));
		for (const statement of statements) {
			const [, table] = TABLE.exec(statement) ?? [];
			if (table === undefined) continue;
			for (const [trait, pattern] of Object.entries(PATTERNS)) {
				if (pattern.test(statement)) this.#found.add(`${contract.name} ${table} ${trait}`);
			}
		}
	}

	/** @param table As `SERVICE TABLE`. */
	has(table: string, trait: Trait): boolean {
		return this.#found.has(`${table} ${trait}`);
	}
}
