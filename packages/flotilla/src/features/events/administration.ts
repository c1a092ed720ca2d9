import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import type { OperationsHandler } from '../../service/feature.ts';
import { eventLimits } from './limits.ts';
import { countWaiting, readTail } from './log.ts';
import { countParked, dropParked, listParked, retryParked } from './parked.ts';
import { listReaders, type Reader } from './readers.ts';

/** The log of a service that runs in this process. */
export interface AdministeredLog {
	/** The emitting service. */
	readonly service: string;
	readonly database: Database;
	/** Called after parked keys have become due. */
	readonly retry: () => void;
}

/**
 * The requests of operators about the logs of this process, as `flotilla events` sends them. Each returns
 * rows with the name of the emitting service.
 */
export function eventOperations(
	logs: () => readonly AdministeredLog[],
): Readonly<Record<string, OperationsHandler>> {
	const read =
		(work: (session: SqlSession, query: URLSearchParams) => Promise<readonly object[]>) =>
		({ query }: { readonly query: URLSearchParams }) =>
			ofEach(logs(), ({ database }) => database.snapshot((session) => work(session, query)));
	const change =
		(work: (session: SqlSession, reader: Reader, query: URLSearchParams) => Promise<object[]>) =>
		({ query }: { readonly query: URLSearchParams }) =>
			ofEach(logs(), async ({ service, database, retry }) => {
				// A reader may have parked the same key in the logs of several services.
				if (service !== (query.get('service') ?? service)) return [];
				const changed = await database.transaction(async (session) => {
					const readers = await listReaders(session);
					const reader = readers.find((one) => one.reader === query.get('reader'));
					return reader === undefined ? [] : work(session, reader, query);
				});
				if (changed.length > 0) retry();
				return changed;
			});
	return {
		'GET /events': read(readerStates),
		'GET /events/log': read((session, query) =>
			readTail(session, {
				key: query.get('key') ?? undefined,
				count: Math.min(wholeNumber(query, 'count'), eventLimits.readBatchSize),
			}),
		),
		'GET /events/parked': read(async (session) => {
			const parked: object[] = [];
			for (const { reader } of await listReaders(session)) {
				const keys = await listParked(session, reader, eventLimits.parkedKeysListed);
				parked.push(...keys.map((key) => ({ reader, ...key })));
			}
			return parked;
		}),
		'POST /events/retry': change(async (session, { reader }, query) => {
			const keys = await retryParked(session, reader, query.get('key') ?? undefined);
			return keys === 0 ? [] : [{ reader, keys }];
		}),
		'POST /events/drop': change(async (session, reader, query) => {
			const event = await dropParked(session, reader, query.get('key') ?? '');
			return event === undefined ? [] : [event];
		}),
	};
}

/** Adds the name of the service to the rows of each log. */
async function ofEach(
	logs: readonly AdministeredLog[],
	rowsOf: (log: AdministeredLog) => Promise<readonly object[]>,
): Promise<readonly object[]> {
	const found: object[] = [];
	for (const log of logs) {
		const rows = await rowsOf(log);
		found.push(...rows.map((row) => ({ service: log.service, ...row })));
	}
	return found;
}

async function readerStates(session: SqlSession): Promise<readonly object[]> {
	const states: object[] = [];
	for (const { reader, events = [], position, renewedAtMs } of await listReaders(session)) {
		const { events: waiting, oldestMs } = await countWaiting(session, events, position);
		const parked = await countParked(session, reader);
		states.push({ reader, waiting, oldestAtMs: oldestMs, parked, position, renewedAtMs });
	}
	return states;
}

export function wholeNumber(query: URLSearchParams, name: string): number {
	const text = query.get(name) ?? '';
	if (/^\d{1,15}$/.test(text)) return Number(text);
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', `'${name}' must be a whole number.`);
}
