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
	/** Its primary key, unique indexes and exclusion constraints. An expression has no name. */
	readonly keys: readonly { readonly name: string; readonly columns: readonly (string | null)[] }[];
	/** Its foreign keys. `pairs` has each of their columns with the one that it refers to. */
	readonly references: readonly {
		readonly table: string;
		readonly pairs: readonly (readonly [string, string])[];
	}[];
	/** The tables of other schemas whose foreign keys refer to it. */
	readonly outsiders: readonly string[];
	/** The service's triggers that an insert or a delete would run. */
	readonly triggers: readonly string[];
	/** Whether it has the trigger that rejects the rows of other shards. */
	readonly isGuarded: boolean;
}

function isOfPlatform({ name }: Pick<Table, 'name'>): boolean {
	return name.startsWith('flotilla_');
}

/** The tables whose rows move with their tenants. */
export function tenantTables(tables: readonly Table[], { unsharded }: Sharding): readonly Table[] {
	return tables.filter((table) => !isOfPlatform(table) && !unsharded.includes(table.name));
}

/** Lists why the tables of a service would not mean the same on several servers as on one. */
export function problemsOfTables(tables: readonly Table[], sharding: Sharding): readonly string[] {
	const sharded = tenantTables(tables, sharding);
	const isSharded = (name: string): boolean => sharded.some((table) => table.name === name);
	const others = tables.filter((table) => !sharded.includes(table));
	return [
		...sharded.flatMap((table) => problemsOfTable(table, sharding, isSharded)),
		...others.flatMap(({ name, references }) =>
			references
				.filter(({ table }) => isSharded(table))
				.map(({ table }) => `The unsharded table ${name} refers to ${table}, whose rows may move.`),
		),
	];
}

function problemsOfTable(
	{ name, columns, nullable, keys, references, outsiders }: Table,
	{ column, uniquePerShard }: Sharding,
	isSharded: (table: string) => boolean,
): readonly string[] {
	if (!columns.includes(column))
		return [
			`The table ${name} has no column ${column}. Add it, or list the table in \`unsharded\`.`,
		];
	const global = uniquePerShard.includes(name)
		? []
		: keys.filter((key) => !key.columns.includes(column));
	const crossing = references.filter(
		({ table, pairs }) =>
			isSharded(table) && !pairs.some((pair) => pair.every((one) => one === column)),
	);
	return [
		...(nullable.includes(column)
			? [`${name}.${column} may be null, and such a row has no shard. Make it \`not null\`.`]
			: []),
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
