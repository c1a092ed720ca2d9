import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Reader, ReaderRow } from '../model/subscriptions.ts';
import { horizon } from './horizon.ts';
import { declareReaders, listReaders, lockReader, saveSubscriptions } from './readers.ts';
import { addStartPoints, eventsWithStartPoint, markStart } from './start-points.ts';

/** A service of the emitter's app that needs the emitter. */
export interface DeclaredReader {
	readonly reader: string;
	/** The addresses of the events in its contract of the emitter. */
	readonly known: readonly string[];
	/** Whether it runs in another process, which may be updated later than this one. */
	readonly isRemote: boolean;
}

/** A reader that the transaction has locked, and the addresses of some events. */
interface EventsOfReader {
	readonly reader: string;
	readonly row: ReaderRow;
	readonly events: readonly string[];
}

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
	const readers = await listWithDeclared(session, declared, nowMs);
	// Instances that start together wait for these locks, so all readers share each round trip.
	const rows = await Promise.all(readers.map(({ reader }) => lockReader(session, reader)));
	const declarationOf = (name: string) => declared.find(({ reader }) => reader === name);
	const remote = readers
		.filter((one) => declarationOf(one.reader)?.isRemote && one.events !== undefined)
		.map(({ reader }) => reader);
	const expecting = readers.flatMap(({ reader }, index) => {
		const [row, known = []] = [rows[index], declarationOf(reader)?.known];
		return row === undefined ? [] : expectOfReader(session, { reader, row, events }, known, nowMs);
	});
	await Promise.all([...expecting, markStart(session, remote, nowMs)]);
}

/** @param known The events in the contract that the app gives to the reader. */
async function expectOfReader(
	session: SqlSession,
	locked: EventsOfReader,
	known: readonly string[],
	nowMs: number,
): Promise<void> {
	const unknown = await keepUnknown(session, locked, nowMs);
	const expected = unknown.filter((event) => known.includes(event));
	if (expected.length === 0 || Object.keys(locked.row.renewals).length === 0) return;
	await subscribeInAdvance(session, { ...locked, events: expected }, nowMs);
}

/** Lists the readers, after adding the declared ones that are missing. */
async function listWithDeclared(
	session: SqlSession,
	declared: readonly DeclaredReader[],
	nowMs: number,
): Promise<readonly Reader[]> {
	const readers = await listReaders(session);
	const missing = declared
		.map(({ reader }) => reader)
		.filter((name) => !readers.some(({ reader }) => reader === name));
	if (missing.length === 0) return readers;
	const [, all] = await Promise.all([
		declareReaders(session, missing, nowMs),
		listReaders(session),
	]);
	return all;
}

/**
 * Adds a start point for each event that no version of a reader has had in its contract.
 *
 * @returns The events that had none.
 */
export async function keepUnknown(
	session: SqlSession,
	{ reader, row, events }: EventsOfReader,
	nowMs: number,
): Promise<readonly string[]> {
	const subscribed = Object.keys(row.renewals);
	const undecided = events.filter(
		(event) => !row.known.includes(event) && !subscribed.includes(event),
	);
	if (undecided.length === 0) return [];
	const kept = await eventsWithStartPoint(session, reader);
	const unknown = undecided.filter((event) => !kept.includes(event));
	// Without subscriptions the cursor does not advance, and would keep the whole log.
	const position = subscribed.length === 0 ? horizon : sql`${row.position}`;
	await addStartPoints(session, { reader, events: unknown, position }, nowMs);
	return unknown;
}

/**
 * Subscribes a reader to new events that its next version knows. The running version rejects them, which parks their
 * keys, so that no later event overtakes them. Nothing renews such a subscription, unless the next version wants it.
 */
async function subscribeInAdvance(
	session: SqlSession,
	{ reader, row, events }: EventsOfReader,
	nowMs: number,
): Promise<void> {
	const renewals = {
		...row.renewals,
		...Object.fromEntries(events.map((event) => [event, nowMs])),
	};
	await saveSubscriptions(session, reader, { ...row, renewals });
}
