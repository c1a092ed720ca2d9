/** The object ids of built-in types, from `pg_type`. Results give a domain the id of its base type. */
export const types = {
	boolean: 16,
	bytea: 17,
	bigint: 20,
	smallint: 21,
	integer: 23,
	oid: 26,
	json: 114,
	real: 700,
	double: 701,
	money: 790,
	date: 1082,
	time: 1083,
	timestamp: 1114,
	timestamptz: 1184,
	numeric: 1700,
	jsonb: 3802,
} as const;
