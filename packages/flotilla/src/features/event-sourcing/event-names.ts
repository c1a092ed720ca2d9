import { sql } from '../../database/statements/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlSession } from '../../host/database.ts';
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

/**
 * Rejects a start at which an aggregate is new while another one with streams is gone, as after a rename: its states
 * would be empty. Call it before `findDeletedEvent`, which records the aggregates.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`
 */
export async function checkRenamed(session: SqlSession, names: readonly string[]): Promise<void> {
	const { rows } = await session.query(
		sql`select distinct kind from flotilla_event_names order by kind`,
	);
	const before = rows.map(({ kind }) => String(kind));
	const added = names.find((name) => !before.includes(name));
	if (added === undefined) return;
	for (const gone of before.filter((name) => !names.includes(name))) {
		const streams = await session.query(
			sql`select 1 as found from flotilla_log where stream like ${`${gone}/%`} limit 1`,
		);
		if (streams.rows.length === 0) continue;
		throw new FlotillaError(
			'FLOTILLA_DATA_MISMATCH',
			`The service did not start: its log has streams of the aggregate '${gone}', which is gone, and '${added}' would start empty. If it was renamed, restore its name. Otherwise keep '${gone}' in \`aggregates\` until '${added}' has started once.`,
		);
	}
}
