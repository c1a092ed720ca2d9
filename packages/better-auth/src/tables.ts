import type { BetterAuthOptions } from 'better-auth';
import { getSchema } from 'better-auth/db';
import { isFlotillaError, type Reader } from 'flotilla';

type Schema = ReturnType<typeof getSchema>;
type Table = Schema[string];
type Field = Table['fields'][string];

/** The tables that a configuration of Better Auth needs, with names and types that both engines have. */
export class Tables {
	readonly #schema: Schema;
	readonly #fields: ReadonlyMap<string, string>;

	constructor(options: BetterAuthOptions) {
		this.#schema = getSchema(options);
		const fields = Object.values(this.#schema).flatMap(({ fields }) => Object.keys(fields));
		this.#fields = new Map(fields.map((field) => [this.storedName(field), field]));
	}

	/** The name in the database: `auth_rate_limit` for the table `rateLimit`, and `user_id` for the field `userId`. */
	storedName(name: string): string {
		const words = name.replaceAll(/(?<=[a-z0-9])[A-Z]/g, '_$&').toLowerCase();
		return Object.hasOwn(this.#schema, name) ? `auth_${words}` : words;
	}

	fieldOf(column: string): string {
		return this.#fields.get(column) ?? column;
	}

	/** Returns the statements that add the tables and columns that a database lacks. */
	async missingIn(read: <T>(work: (t: Reader) => Promise<T>) => Promise<T>): Promise<string[]> {
		const statements: string[] = [];
		const tables = Object.entries(this.#schema).toSorted(
			([, one], [, other]) => Math.sign(one.order - other.order) || 0,
		);
		for (const [name, table] of tables) {
			const found = await read((t) => t.query(`select * from ${this.#quoted(name)} limit 0`)).catch(
				(error: unknown) => {
					if (!isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT')) throw error;
				},
			);
			const columns = found ? new Set(found.columns.map((column) => column.name)) : undefined;
			statements.push(...this.#additions(name, table, columns));
		}
		return statements;
	}

	/** @param columns `undefined` if the table is missing. */
	#additions(
		name: string,
		{ fields, indexes = [] }: Table,
		columns: ReadonlySet<string> | undefined,
	): string[] {
		const table = this.#quoted(name);
		const isNew = (field: string): boolean => !columns?.has(this.storedName(field));
		const added = Object.entries(fields).filter(([field]) => field !== 'id' && isNew(field));
		const definitions = added.map(([field, form]) =>
			this.#column(field, form, columns === undefined),
		);
		const wanted = [
			...added.flatMap(([field, { index, unique }]) =>
				index || unique ? [{ columns: [field], unique }] : [],
			),
			...indexes.filter((index) => index.columns.some(isNew)),
		];
		return [
			...(columns === undefined
				? [`create table ${table} (\n\t${['id text primary key', ...definitions].join(',\n\t')})`]
				: definitions.map((definition) => `alter table ${table} add column ${definition}`)),
			...wanted.map(({ columns, unique }) => {
				const index = [name, ...columns].map((part) => this.storedName(part)).join('_');
				const list = columns.map((column) => this.#quoted(column)).join(', ');
				return `create ${unique ? 'unique ' : ''}index "${index}" on ${table} (${list})`;
			}),
		];
	}

	#column(
		name: string,
		{ type, required, references, defaultValue }: Field,
		isOfNewTable: boolean,
	): string {
		const parts = [this.#quoted(name), type === 'number' || type === 'boolean' ? 'bigint' : 'text'];
		if (isOfNewTable && required !== false) parts.push('not null');
		// Better Auth writes its defaults itself, but not into the rows that exist.
		if (!isOfNewTable && ['number', 'boolean'].includes(typeof defaultValue))
			parts.push(`default ${Number(defaultValue)}`);
		if (!isOfNewTable && typeof defaultValue === 'string')
			parts.push(`default '${defaultValue.replaceAll("'", "''")}'`);
		if (references !== undefined) {
			const { model, field, onDelete = 'cascade' } = references;
			parts.push(
				`references ${this.#quoted(model)} (${this.#quoted(field)}) on delete ${onDelete}`,
			);
		}
		return parts.join(' ');
	}

	#quoted(name: string): string {
		return `"${this.storedName(name)}"`;
	}
}
