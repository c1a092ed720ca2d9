import { sql } from '../../database/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import { newestPosition } from './log.ts';
import { declareReaders, listReaders, lockReader, saveSubscriptions } from './readers.ts';
import { addStartPoint, eventsWithStartPoint, markStart } from './start-points.ts';

/** A service of the emitter's app that needs the emitter. */
export interface DeclaredReader {
	readonly reader: string;
	/** The addresses of the events in its contract of the emitter. */
	readonly known: readonly string[];
	/** Whether it runs in another process, which may be updated later than this one. */
	readonly isRemote: boolean;
}

/** How many of the newest events show whether an event is in use. */
const recentEvents = 10_000;

/**
 * Prepares the log for the subscriptions that a rollout may bring. Runs before the emitter's first transaction.
 *
 * @param events The addresses of the emitter's durable events.
 */
export async function expectSubscriptions(
	session: SqlSession,
	{ events, declared }: { events: readonly string[]; declared: readonly DeclaredReader[] },
	nowMs: number,
): Promise<void> {
	const names = declared.map(({ reader }) => reader);
	await declareReaders(session, names, nowMs);
	const remote: string[] = [];
	for (const { reader, events: subscribed } of await listReaders(session)) {
		const own = declared.find((one) => one.reader === reader);
		if (own?.isRemote && subscribed !== undefined) remote.push(reader);
		const unknown = await keepUnknown(session, { reader, events }, nowMs);
		const expected = unknown.filter((event) => own?.known.includes(event));
		if (expected.length > 0) await subscribeInAdvance(session, reader, expected, nowMs);
	}
	await markStart(session, remote, nowMs);
}

/**
 * Adds a start point for each event that no version of a reader has had in its contract.
 *
 * @returns The events that had none.
 */
export async function keepUnknown(
	session: SqlSession,
	{ reader, events }: { reader: string; events: readonly string[] },
	nowMs: number,
): Promise<readonly string[]> {
	const row = await lockReader(session, reader);
	if (row === undefined) return [];
	const subscribed = Object.keys(row.renewals);
	const settled = [...row.known, ...subscribed, ...(await eventsWithStartPoint(session, reader))];
	const unknown = events.filter((event) => !settled.includes(event));
	// Without subscriptions the cursor does not advance, and would keep the whole log.
	const position = subscribed.length === 0 ? newestPosition : sql`${row.position}`;
	for (const event of unknown) await addStartPoint(session, { reader, event, position }, nowMs);
	return unknown;
}

/**
 * Subscribes a reader to new events that its next version knows. The running version rejects them, which parks their
 * keys, so that no later event overtakes them. Nothing renews such a subscription, unless the next version wants it.
 */
async function subscribeInAdvance(
	session: SqlSession,
	reader: string,
	events: readonly string[],
	nowMs: number,
): Promise<void> {
	const row = await lockReader(session, reader);
	if (row === undefined || Object.keys(row.renewals).length === 0) return;
	// A reader of an earlier release does not say which events it knows. It has done without those in use.
	const { rows } = await session.query(sql`
		select distinct event from flotilla_log where position > ${newestPosition} - ${recentEvents}`);
	const added = events.filter((event) => !rows.some((used) => used.event === event));
	const renewals = { ...row.renewals, ...Object.fromEntries(added.map((event) => [event, nowMs])) };
	await saveSubscriptions(session, reader, { renewals, known: row.known });
}
