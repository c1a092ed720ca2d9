import type { Cancellation } from '../../context/cancellation.ts';
import type { EventType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { EventReaderOptions, ReadStart, RecordedEvent } from '../../service/event-stream.ts';
import { eventLimits } from '../events/limits.ts';
import { readData } from '../events/stored-data.ts';
import { latest, parseToken, tokenText } from '../events/token.ts';
import type { FollowedLog } from './followed-log.ts';
import { streamingLimits } from './limits.ts';
import type { Page, PageEvent, PageRequest } from './log-pages.ts';
import { retryWhileUnavailable } from './retry-while-unavailable.ts';

export interface EventStreamParts {
	readonly emitter: Contract;
	readonly log: FollowedLog;
	readonly clock: Clock;
	readonly cancellation: Cancellation;
}

/**
 * Replays a log and then follows it. Both are the same loop over one cursor: a notification only says when to
 * read the next page, so no event can fall between the replay and the live part.
 */
export async function* streamEvents(
	parts: EventStreamParts,
	{ from, only, key }: EventReaderOptions,
): AsyncGenerator<RecordedEvent, never, undefined> {
	const { emitter, log } = parts;
	const types = typesOf(emitter, only);
	const wanted = { events: [...types.keys()], count: eventLimits.readBatchSize };
	let after = await retryWhileUnavailable(parts, () => positionBefore(from, parts));
	for (let isLive = false; ; ) {
		// Live streams of different keys share their pages.
		const request: PageRequest = { ...wanted, after, key: isLive ? undefined : key };
		const page = await retryWhileUnavailable(parts, () => log.page(request));
		if (after > page.head) throw invalid(emitter, `it ends at position ${page.head}`);
		if (after + 1 < page.first) throw expired(emitter, after);
		after = yield* eventsOf(page, { ...parts, types, key });
		isLive = after === page.head;
		if (!isLive) continue;
		// A head before the cursor may be that of a restored log, which the next page shows.
		while ((log.head ?? after) === after)
			await retryWhileUnavailable(parts, () => log.changed(log.head));
	}
}

/** Yields the wanted events of a page, and returns the position that it has reached. */
async function* eventsOf(
	page: Page,
	{
		clock,
		cancellation,
		types,
		key,
	}: EventStreamParts &
		Pick<PageRequest, 'key'> & { readonly types: ReadonlyMap<string, EventType> },
): AsyncGenerator<RecordedEvent, number, undefined> {
	const staleAtMs = clock.monotonicMs() + streamingLimits.personalPageTtlMs;
	for (const event of page.events) {
		if (cancellation.reason !== undefined) throw cancellation.reason;
		if (key !== undefined && event.orderingKey !== key) continue;
		const type = types.get(event.event) as EventType;
		if (type.personal !== undefined && clock.monotonicMs() >= staleAtMs) return event.position - 1;
		yield await streamed(type, event);
	}
	return page.until;
}

/** The wanted events, by address. */
function typesOf(
	{ name: service, events }: Contract,
	names: readonly string[] = [...events.keys()].filter(
		(name) => events.get(name)?.reach === 'durable',
	),
): ReadonlyMap<string, EventType> {
	return new Map(
		names.map((name) => {
			const type = events.get(name);
			if (type?.reach !== 'durable')
				throw new TypeError(`The log of '${service}' has no event '${name}'.`);
			return [type.address, type];
		}),
	);
}

async function positionBefore(
	from: ReadStart,
	{ emitter, log }: EventStreamParts,
): Promise<number> {
	if (from === 'now') return log.position({ place: latest });
	if (from === 'start') return (await log.page({ after: 0, events: [], count: 1 })).first - 1;
	if ('time' in from) {
		if (Number.isNaN(from.time.getTime())) throw invalid(emitter, 'the time is an invalid date');
		return log.position({ beforeMs: from.time.getTime() });
	}
	if ('position' in from) {
		if (/^[1-9]\d{0,14}$/.test(String(from.position))) return from.position - 1;
		throw invalid(emitter, `${from.position} is not a whole number from 1`);
	}
	const { service, place } = parseToken(from.token);
	if (service === emitter.name && typeof place === 'number') return place;
	throw invalid(emitter, `the token '${from.token}' does not come from one of its streams`);
}

async function streamed(type: EventType, event: PageEvent): Promise<RecordedEvent> {
	const { id, position, orderingKey: key, emittedAtMs, tenant } = event;
	const token = tokenText({ service: type.service, place: position });
	return {
		name: type.name,
		data: await readData(type, event),
		key,
		id,
		position,
		token,
		emittedAtMs,
		tenant,
	};
}

function invalid({ name }: Contract, reason: string): FlotillaError {
	const message = `A stream cannot begin there in the log of ${name}: ${reason}.`;
	return new FlotillaError('FLOTILLA_POSITION_INVALID', message);
}

function expired({ name }: Contract, after: number): FlotillaError {
	const message = `The log of ${name} has deleted events after position ${after}.`;
	return new FlotillaError('FLOTILLA_POSITION_EXPIRED', message);
}
