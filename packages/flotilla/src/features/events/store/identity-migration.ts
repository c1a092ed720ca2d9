import { inEachDialect, isLaterSql, lastingSql } from '../../../database/migrations/address-sql.ts';
import type { Migration } from '../../../database/migrations/migration.ts';
import type { Dialect } from '../../../host/database.ts';
import { rekeyingSql } from '../../../work/idempotency-migrations.ts';

/** A column of JSON with all its addresses as `lastingAddress` spells them. */
function allLastingSql(dialect: Dialect, column: string): string {
	if (dialect === 'postgres') return `regexp_replace(${column}, '@[0-9]+/', '@1/', 'g')`;
	return `(with recursive walk (done, rest) as (
		select '', ${column}
		union all select done || substr(rest, 1, instr(rest, '@')) || '1', ltrim(substr(rest, instr(rest, '@') + 1), '0123456789')
		from walk where instr(rest, '@') > 0)
	select done || rest from walk where instr(rest, '@') = 0)`;
}

/**
 * Subscriptions have lasting addresses, and `emitter_version` is the major version in which a reader has renewed them last. A
 * reader whose cursor has passed the events of a later version gets them from their start points.
 */
export const identityMigration: Migration = {
	name: 'flotilla-0053-event-identities',
	compatible: false,
	sql: inEachDialect((dialect) => {
		const [isLater, event] = [isLaterSql(dialect, 'event'), lastingSql(dialect, 'event')];
		const lists = ['events', 'known_events', 'cursor_events', 'retry'];
		return `
alter table flotilla_readers add column emitter_version bigint;
update flotilla_readers set ${lists.map((list) => `${list} = ${allLastingSql(dialect, list)}`).join(', ')};
update flotilla_readers set cursor_events = '[]'
	where reader in (select reader from flotilla_start_points where ${isLater} and until_ms > 0);
insert into flotilla_start_points (reader, event, position, until_ms)
	select reader, ${event}, position, until_ms from flotilla_start_points where ${isLater} on conflict do nothing;
delete from flotilla_start_points where ${isLater};
update flotilla_missed set event = ${event} where ${isLater};`;
	}),
};

/** Mentions follow the records that `flotilla-0052-once-identities` has copied, and then the originals go. */
export const mentionsMigration: Migration = {
	name: 'flotilla-0056-mention-identities',
	sql: inEachDialect((dialect) => {
		const { isAffected, scope, key } = rekeyingSql(dialect);
		return `
insert into flotilla_mentions (person, scope, key)
	select person, ${scope}, ${key} from flotilla_mentions where ${isAffected} on conflict do nothing;
delete from flotilla_mentions where ${isAffected};
delete from flotilla_once where ${isAffected};`;
	}),
};
