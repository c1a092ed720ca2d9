// These migrations give the rows of earlier releases the values that every row has, so that no reader needs a second form.

import { inEachDialect } from '../../../database/migrations/address-sql.ts';
import type { Migration } from '../../../database/migrations/migration.ts';
import type { Dialect } from '../../../host/database.ts';

/** The start point `oldest` showed that a process had deleted events without moving `deleted`. */
const deletedPosition: Migration = {
	name: 'flotilla-0072-deleted-position',
	compatible: false,
	sql: `
update flotilla_start_points set position = (select min(position) from flotilla_log) - 1
	where reader = '/log' and event = 'deleted' and exists (
		select 1 from flotilla_start_points as oldest
		where oldest.reader = '/log' and oldest.event = 'oldest'
			and oldest.position > 0 and oldest.position < (select min(position) from flotilla_log));
delete from flotilla_start_points where reader = '/log' and event = 'oldest';`,
};

/** A reader that has not said which events it knows is known to have those to which it subscribes. */
const knownEvents: Migration = {
	name: 'flotilla-0073-known-events',
	compatible: false,
	sql: inEachDialect((dialect) => {
		const addresses =
			dialect === 'sqlite'
				? 'select json_group_array(key) from json_each(events)'
				: "select coalesce(json_agg(key), '[]')::text from json_object_keys(events::json) as key";
		return `update flotilla_readers set known_events = (${addresses}) where known_events is null and events is not null;`;
	}),
};

/**
 * Two columns: the first code point of a key, and the rest. The code point is null at the end, and at the last mark of a tenant.
 * PostgreSQL decodes UTF-8 itself, because its functions for text depend on the encoding of the database.
 */
function firstAndRest(dialect: Dialect, key: string): string {
	const laterMark =
		dialect === 'sqlite'
			? `instr(substr(${key}, 2), '@tenant=')`
			: `position('@tenant=' in substr(${key}, 2))`;
	const end = `when ${key} = '' or substr(${key}, 1, 8) = '@tenant=' and ${laterMark} = 0 then null`;
	if (dialect === 'sqlite') return `case ${end} else unicode(${key}) end, substr(${key}, 2)`;
	const lead = `get_byte(${key}, 0)`;
	const bits = (index: number): string => `(get_byte(${key}, ${index}) & 63)`;
	return `case ${end}
		when ${lead} < 128 then ${lead}
		when ${lead} < 224 then (${lead} & 31) * 64 + ${bits(1)}
		when ${lead} < 240 then (${lead} & 15) * 4096 + ${bits(1)} * 64 + ${bits(2)}
		else (${lead} & 7) * 262144 + ${bits(1)} * 4096 + ${bits(2)} * 64 + ${bits(3)} end,
		substr(${key}, case when ${key} = '' or ${lead} < 128 then 2 when ${lead} < 224 then 3 when ${lead} < 240 then 4 else 5 end)`;
}

/** `keyHash` of the column `ordering_key`: FNV-1a over its UTF-16 code units, and a final mix. */
function keyHashSql(dialect: Dialect): string {
	// SQLite has no operator for it.
	const xor = (left: string, right: string): string =>
		`((${left} | ${right}) - (${left} & ${right}))`;
	const times = (value: string, factor: number): string => `((${value} * ${factor}) & 4294967295)`;
	const add = (hash: string, unit: string): string => times(xor(hash, unit), 0x01000193);
	const [high, low] = ['(55232 + (code >> 10))', '(56320 + (code & 1023))'];
	const key = dialect === 'sqlite' ? 'ordering_key' : "convert_to(ordering_key, 'UTF8')";
	return `(with recursive walk (hash, code, rest) as (
		select cast(2166136261 as bigint), ${firstAndRest(dialect, key)}
		union all select case when code < 65536 then ${add('hash', 'code')} else ${add(add('hash', high), low)} end,
			${firstAndRest(dialect, 'rest')}
		from walk where code is not null)
	select ${times(xor('hash', '(hash >> 16)'), 0x45d9f3b)} >> 1 from walk where code is null)`;
}

/** Each row belongs to exactly one share. */
const keyHashes: Migration = {
	name: 'flotilla-0074-key-hashes',
	compatible: false,
	sql: inEachDialect((dialect) =>
		['flotilla_log', 'flotilla_parked']
			.map(
				(table) => `update ${table} set key_hash = ${keyHashSql(dialect)} where key_hash is null;`,
			)
			.join('\n'),
	),
};

export const completingMigrations: readonly Migration[] = [deletedPosition, knownEvents, keyHashes];
