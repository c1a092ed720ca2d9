import type { Sharding } from '../../../service/sharding.ts';

/** A table as the catalogue describes it. */
export interface Table {
	readonly name: string;
	/** Its quoted name, with its schema. */
	readonly id: string;
	/** Whether its rows are in partitions. */
	readonly isPartitioned: boolean;
	/** The columns that are stored, not computed. */
	readonly columns: readonly string[];
	readonly nullable: readonly string[];
	/** On PostgreSQL, the base type of each column. An enum is `text`, and a collation that equates different texts is named instead. */
	readonly types: Readonly<Record<string, string>>;
	/** Its primary key, unique indexes and exclusion constraints. An expression has no name. */
	readonly keys: readonly {
		readonly name: string;
		readonly columns: readonly (string | null)[];
		readonly isDeferrable?: boolean;
	}[];
	/** Its foreign keys. `pairs` has each of their columns with the one that it refers to. Only PostgreSQL gives an `id`. */
	readonly references: readonly {
		readonly table: string;
		readonly id?: string;
		readonly pairs: readonly (readonly [string, string])[];
	}[];
	/** The tables of other schemas whose foreign keys refer to it. */
	readonly outsiders: readonly string[];
	/** The service's triggers and rules that an insert or a delete would run. */
	readonly triggers: readonly string[];
	/** Those that run on a replica, so that no setting switches them off. */
	readonly replicaTriggers: readonly string[];
	/** Whether row-level security may hide rows of it from this role. */
	readonly hasHiddenRows: boolean;
	/** The function of its guard: see `guards.ts`. */
	readonly guard: string | null;
}

/** A table whose rows move with their tenants. */
export interface TenantTable extends Table {
	/** The column with the tenant. */
	readonly column: string;
}

/** The types of a tenant's column, each with the one way in which it prints a value. Other types equate different names. */
const spellings: ReadonlyMap<string, RegExp> = new Map([
	...['text', 'varchar'].map((type) => [type, /^/] as const),
	...['int2', 'int4', 'int8'].map((type) => [type, /^(0|-?[1-9]\d*)$/] as const),
	['uuid', /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/],
]);

export function isOfPlatform({ name }: Pick<Table, 'name'>): boolean {
	return name.startsWith('flotilla_');
}

export function tenantColumnOf(table: string, { column, columns }: Sharding): string {
	return Object.hasOwn(columns, table) ? (columns[table] as string) : column;
}

export function tenantTables(tables: readonly Table[], sharding: Sharding): readonly TenantTable[] {
	return tables
		.filter((table) => !isOfPlatform(table) && !sharding.unsharded.includes(table.name))
		.map((table) => ({ ...table, column: tenantColumnOf(table.name, sharding) }));
}

/** Says why a tenant's rows would have another name than the tenant, so that the map could part them. */
export function misspellingOf(tenant: string, tables: readonly TenantTable[]): string | undefined {
	const table = tables.find(
		({ types, column }) => spellings.get(types[column] ?? '')?.test(tenant) === false,
	);
	if (table === undefined) return undefined;
	const { name, column, types } = table;
	return `the tenant '${tenant}' must be a ${types[column]}, spelled as ${name}.${column} prints it`;
}

/** Lists why the tables of a service would not mean the same on several servers as on one. */
export function problemsOfTables(tables: readonly Table[], sharding: Sharding): readonly string[] {
	const sharded = new Map(tenantTables(tables, sharding).map((table) => [table.name, table]));
	const others = tables.filter(({ name }) => !sharded.has(name));
	return [
		...[...sharded.values()].flatMap((table) => problemsOfTable(table, sharding, sharded)),
		...others.flatMap(({ name, references }) =>
			references
				.filter(({ table }) => sharded.has(table))
				.map(({ table }) => `The unsharded table ${name} refers to ${table}, whose rows may move.`),
		),
	];
}

function problemsOfTable(
	table: TenantTable,
	{ uniquePerShard }: Sharding,
	sharded: ReadonlyMap<string, TenantTable>,
): readonly string[] {
	const { name, column, keys, references, outsiders } = table;
	if (!table.columns.includes(column))
		return [
			`The table ${name} has no column ${column}. Add it, or name its column in \`columns\`. If no tenant writes the table, list it in \`unsharded\`.`,
		];
	const global = uniquePerShard.includes(name)
		? []
		: keys.filter((key) => !key.columns.includes(column));
	const crossing = references.filter(({ table: other, pairs }) => {
		const theirs = sharded.get(other)?.column;
		return theirs !== undefined && !pairs.some(([from, to]) => from === column && to === theirs);
	});
	return [
		...problemsOfColumns(table),
		...global.map(
			(key) =>
				`The key ${key.name} of ${name} lacks ${column}, so two shards could have the same value. Add the column, or list the table in \`uniquePerShard\` if the values are random.`,
		),
		...crossing.map(
			({ table }) =>
				`A foreign key from ${name} to ${table} lacks ${column}, so it could lead to another shard. Add the column on both sides.`,
		),
		...outsiders.map(
			(other) => `The table ${other} of another schema refers to ${name}, whose rows may move.`,
		),
	];
}

function problemsOfColumns({ name, column, nullable, types }: TenantTable): readonly string[] {
	const problems: string[] = [];
	if (nullable.includes(column))
		problems.push(
			`${name}.${column} may be null, and such a row has no shard. Make it \`not null\`.`,
		);
	if (!spellings.has(types[column] ?? 'text'))
		problems.push(
			`${name}.${column} has the type ${types[column]}, which may equate different tenants. Use text, uuid or an integer.`,
		);
	for (const [other, type] of Object.entries(types))
		if (type === 'oid' || type === '_oid')
			problems.push(`${name}.${other} may name a large object, which would not move. Use bytea.`);
	return problems;
}

/** Says why a role cannot tell which tenants have rows. */
export function problemsOfPolicies(tables: readonly Table[]): readonly string[] {
	return tables
		.filter(({ hasHiddenRows }) => hasHiddenRows)
		.map(
			({ name }) =>
				`Row-level security hides the tenants of ${name}. Take this step once with a role that has BYPASSRLS.`,
		);
}
