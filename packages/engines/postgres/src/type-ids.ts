/** The object ids of built-in types, from `pg_type`. Results give a domain the id of its base type. */
export const types = {
	boolean: 16,
	bytea: 17,
	name: 19,
	bigint: 20,
	smallint: 21,
	integer: 23,
	text: 25,
	oid: 26,
	json: 114,
	real: 700,
	double: 701,
	money: 790,
	char: 1042,
	varchar: 1043,
	date: 1082,
	time: 1083,
	timestamp: 1114,
	timestamptz: 1184,
	interval: 1186,
	numeric: 1700,
	uuid: 2950,
	jsonb: 3802,
} as const;

/** The type of the elements of each array type whose elements need a conversion. */
export const elementTypes: ReadonlyMap<number | undefined, number> = new Map([
	[199, types.json],
	[791, types.money],
	[1000, types.boolean],
	[1001, types.bytea],
	[1003, types.name],
	[1005, types.smallint],
	[1007, types.integer],
	[1009, types.text],
	[1014, types.char],
	[1015, types.varchar],
	[1016, types.bigint],
	[1021, types.real],
	[1022, types.double],
	[1028, types.oid],
	[1115, types.timestamp],
	[1182, types.date],
	[1183, types.time],
	[1185, types.timestamptz],
	[1187, types.interval],
	[1231, types.numeric],
	[2951, types.uuid],
	[3807, types.jsonb],
]);

/** The types that take any text. */
export const textTypes: ReadonlySet<number | undefined> = new Set([
	types.name,
	types.text,
	types.char,
	types.varchar,
]);

/** `box[]`, the only built-in array whose elements are not separated by commas. */
export const BOX_ARRAY = 1020;
