import { sql } from '../database/sql.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlSession } from '../host/database.ts';
import { type Model, unreadable } from './fold.ts';

/**
 * Finds a stored event that was deleted from the code of its aggregate. Remembers the names of each start, so it
 * searches the log only when one of them is gone.
 */
export async function findDeletedEvent(
	session: SqlSession,
	model: Model,
): Promise<FlotillaError | undefined> {
	const { rows } = await session.query(
		sql`select name from flotilla_event_names where kind = ${model.name}`,
	);
	const before = new Set(rows.map(({ name }) => String(name)));
	const now = new Set([...model.events.keys(), ...model.retired]);
	for (const name of [...now.difference(before)].sort()) {
		await session.query(sql`
			insert into flotilla_event_names (kind, name) values (${model.name}, ${name}) on conflict do nothing`);
	}
	for (const name of before.difference(now)) {
		const {
			rows: [found],
		} = await session.query(sql`
			select stream, version from flotilla_log
			where stream like ${`${model.name}/%`} and event like ${`%/${name}`} limit 1`);
		if (found !== undefined) {
			const event = { stream: String(found.stream), version: Number(found.version) };
			return unreadable(event, `is the event '${name}', which the aggregate no longer has`);
		}
		await session.query(
			sql`delete from flotilla_event_names where kind = ${model.name} and name = ${name}`,
		);
	}
	return undefined;
}
