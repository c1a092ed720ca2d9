import type { Service } from 'flotilla';
import { afterPhrase, codeOf, nameOf } from 'flotilla/internal';
import { backupLimits } from '../limits.ts';
import { fail } from '../options.ts';
import {
	integerValue,
	type Row,
	type Sequence,
	type Table,
	type Value,
} from '../snapshot/format.ts';
import { literal, quoted, type TableReader } from '../tables.ts';
import type { Run } from './session.ts';

/** Extensions create their own tables. */
const NO_EXTENSION =
	"not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')";

/** Reads the tables of a service: those in the platform's schema, in its own, and in the schemas that its migrations create. */
export class PostgresReader implements TableReader {
	readonly dialect = 'postgres';
	/** A query with the columns `oid`, `relkind`, `name` (in a snapshot) and `target` (in a statement). */
	readonly relations: string;
	readonly #run: Run;
	#targets: ReadonlyMap<unknown, unknown> = new Map();
	/** The tables of which a policy may hide rows. */
	#filtered: readonly unknown[] = [];

	constructor(run: Run, { database = {}, migrations = [] }: Service) {
		const own = [
			'current_schema()',
			...(database.dialect === 'postgres' ? [literal(database.schema ?? 'public')] : []),
		];
		const created = migrations
			.flatMap(({ sql }) => schemasCreatedBy(typeof sql === 'string' ? sql : sql.postgres))
			.map(literal);
		this.#run = run;
		this.relations = `(
			select c.oid, relkind, format('%I.%I', nspname, relname) as target,
				case when nspname in (${own}) then relname::text else nspname || '.' || relname end as name
			from pg_class c join pg_namespace n on n.oid = relnamespace
			where nspname in (${[...own, ...created]}) and relkind in ('r', 'p', 'm', 'S') and ${NO_EXTENSION})`;
	}

	/** Call it first in each transaction. A policy that would hide rows then causes an error. */
	async applySettings(): Promise<void> {
		await this.#run(
			"select set_config('row_security', 'off', true), set_config('timezone', 'UTC', true), set_config('intervalstyle', 'postgres', true), set_config('bytea_output', 'hex', true)",
		);
	}

	async tables(): Promise<readonly Table[]> {
		const rows = await this.#run(`
			select name, target, ${idOf('r.oid')} as id, row_security_active(r.oid) as is_filtered,
				(select coalesce(json_agg(json_build_object('name', attname, 'type', format_type(atttypid, atttypmod)) order by attnum), '[]')::text
				from pg_attribute where attrelid = r.oid and attnum > 0 and not attisdropped and attgenerated = '') as columns
			from ${this.relations} r where relkind = 'r' order by name`);
		this.#targets = new Map(rows.map(({ name, target }) => [name, target]));
		this.#filtered = rows.filter((row) => row.is_filtered).map(({ name }) => name);
		const twice = rows.find(({ name, target }) => this.#targets.get(name) !== target);
		if (twice !== undefined)
			fail(
				`The platform's schema and that of the service both have a table '${twice.name}'. Rename one.`,
			);
		return rows.map(({ name, id, columns }) => ({
			id: String(id),
			name: String(name),
			columns: JSON.parse(String(columns)),
		}));
	}

	/** The name in a statement of one of `tables`. */
	targetOf({ name }: Table): string {
		return String(this.#targets.get(name));
	}

	/** The tables of this database that belong to no service of any app. Their ids are like those of `tables`. */
	async otherTables(): Promise<readonly { readonly id: string; readonly schema: string }[]> {
		const rows = await this.#run(`
			select ${idOf('c.oid')} as id, nspname::text as schema from pg_class c join pg_namespace n on n.oid = relnamespace
			where relkind = 'r' and nspname !~ '^(pg_|information_schema$)' and ${NO_EXTENSION} and c.oid not in (select oid from ${this.relations} r)
				and relnamespace not in (select relnamespace from pg_class where relkind = 'r' and relname ~ '^flotilla_')
			order by 2`);
		return rows.map(({ id, schema }) => ({ id: String(id), schema: String(schema) }));
	}

	async hasLargeObjects(): Promise<boolean> {
		return (await this.#run('select 1 as found from pg_largeobject_metadata limit 1')).length > 0;
	}

	async count(table: Table): Promise<number> {
		if (this.#filtered.includes(table.name))
			fail(
				`Row-level security may hide rows of '${table.name}' from this role. Use a role with BYPASSRLS.`,
			);
		return Number(
			(await this.#run(`select count(*) as count from only ${this.targetOf(table)}`))[0]?.count,
		);
	}

	async *rows(table: Table): AsyncIterable<Row> {
		const texts = table.columns.map(({ name }) => `${quoted(name)}::text`);
		const converters = table.columns.map(({ type }) => converterOf.get(type) ?? String);
		await this.#run(
			`declare flotilla_backup no scroll cursor for select to_json(array[${texts}]::text[])::text as row from only ${this.targetOf(table)}`,
		);
		for (let count = 8; count > 0;) {
			const lines = (await this.#run(`fetch ${count} from flotilla_backup`)).map(({ row }) =>
				String(row),
			);
			for (const line of lines) {
				const values: readonly (string | null)[] = JSON.parse(line);
				yield converters.map((convert, index) =>
					values[index] === null ? null : convert(values[index] as string),
				);
			}
			const fitting = Math.ceil(
				(4 * backupLimits.batchLength) / Math.max(...lines.map(({ length }) => length)),
			);
			count = lines.length < count ? 0 : Math.min(fitting, 4 * count, backupLimits.fetchRows);
		}
		await this.#run('close flotilla_backup');
	}

	async sequences(): Promise<readonly Sequence[]> {
		const sequences: Sequence[] = [];
		for (const { name, oid, owner, target } of await this.allSequences()) {
			const [state] = await this.#run(`
				select (last_value::numeric - case when is_called then 0 else seqincrement end)::text as value
				from ${target}, pg_sequence where seqrelid = ${oid}`);
			sequences.push({
				name: String(name),
				table: owner as string | null,
				value: String(state?.value),
			});
		}
		return sequences;
	}

	/** `largest` is a query for the largest value in the column that one numbers. */
	allSequences(): ReturnType<Run> {
		return this.#run(`
			select s.name, s.oid::text, t.name as owner, s.target,
				'select max(' || quote_ident(attname) || ') from ' || t.target as largest
			from ${this.relations} s
				left join pg_depend on classid = 'pg_class'::regclass and objid = s.oid and deptype in ('a', 'i')
				left join ${this.relations} t on t.oid = refobjid
				left join pg_attribute on attrelid = t.oid and attnum = refobjsubid
			where s.relkind = 'S'`);
	}
}

const converterOf = new Map<string, (text: string) => Value>([
	['smallint', integerValue],
	['integer', integerValue],
	['bigint', integerValue],
	['boolean', (text) => Number(text === 'true')],
	['real', (real) => ({ real })],
	['double precision', (real) => ({ real })],
	['bytea', (text) => ({ base64: Buffer.from(text.slice(2), 'hex').toString('base64') })],
]);

function schemasCreatedBy(script: string): readonly string[] {
	const tokens = codeOf(script, 'postgres');
	return tokens.flatMap((token, at) => {
		// The body of a `do` block.
		if (token.kind === 'string' && script[token.start] === '$')
			return schemasCreatedBy(token.value);
		const start = afterPhrase(tokens, at, 'create schema');
		if (start === -1) return [];
		const named = Math.max(start, afterPhrase(tokens, start, 'if not exists'));
		// Without a name, the schema is named after its owner.
		return nameOf(tokens[afterPhrase(tokens, named, 'authorization?')]) ?? [];
	});
}

/** An expression that identifies a table among those of all servers. */
function idOf(oid: string): string {
	return `concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), ${oid})`;
}
