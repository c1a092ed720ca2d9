import type { Cancellation } from '../../context/cancellation.ts';
import { isUnstated, type Owner, tenantRequired } from '../../context/tenant-ids.ts';
import type { EventType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { EventReaderOptions, ReadStart, RecordedEvent } from '../../service/event-stream.ts';
import { eventLimits } from '../events/limits.ts';
import { isSameMark, type Mark, markAt, standingOf } from '../events/model/epochs.ts';
import { readData } from '../events/model/stored-data.ts';
import { latest, lostMark, parseToken, tokenText } from '../events/model/token.ts';
import type { FollowedLog } from './followed-log.ts';
import { streamingLimits } from './limits.ts';
import type { Page, PageEvent, PageRequest } from './log-pages.ts';
import { retryWhileUnavailable } from './retry-while-unavailable.ts';

export interface EventStreamParts {
	readonly emitter: Contract;
	readonly log: FollowedLog;
	/** Whose events to read. Stated without a tenant: those of all. */
	readonly owner: Owner;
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
	// An event may have been stored for a tenant before it was declared for all.
	const tenant = types.values().some(({ allTenants }) => allTenants)
		? undefined
		: parts.owner.tenant;
	let cursor = await retryWhileUnavailable(parts, () => markBefore(from, parts));
	// The cursor also passes events that the consumer does not get. It does not matter if those are lost.
	const shown = { mark: cursor };
	for (let isLive = false; ;) {
		// Live streams of different keys share their pages.
		const request: PageRequest = {
			...wanted,
			after: cursor.position,
			...(!isLive && key !== undefined && { key, tenant }),
		};
		const page = await retryWhileUnavailable(parts, () => log.page(request));
		const standing = standingOf(cursor, page);
		if (standing === 'lost' && shown.mark.position < cursor.position) {
			[cursor, isLive] = [shown.mark, false];
			continue;
		}
		if (standing === 'lost') throw lostMark(emitter.name, cursor);
		if (standing === 'beyond') throw invalid(emitter, `it ends at position ${page.head}`);
		if (standing === 'deleted') throw expired(emitter, cursor.position);
		if (shown.mark === cursor) shown.mark = markAt(page, cursor.position);
		cursor = markAt(page, yield* eventsOf(page, { ...parts, types, key, shown }));
		isLive = cursor.position === page.head;
		if (!isLive) continue;
		// Any other head may be that of a log that went back, which the next page shows.
		while (isSameMark(log.head ?? cursor, cursor))
			await retryWhileUnavailable(parts, () => log.changed(log.head));
	}
}

interface Reading extends EventStreamParts, Pick<PageRequest, 'key'> {
	readonly types: ReadonlyMap<string, EventType>;
	/** The last event that the consumer has got, or its start. */
	readonly shown: { mark: Mark };
}

/** Yields the wanted events of a page, and returns the position that it has reached. */
async function* eventsOf(
	page: Page,
	{ clock, cancellation, types, key, owner, shown }: Reading,
): AsyncGenerator<RecordedEvent, number, undefined> {
	const staleAtMs = clock.monotonicMs() + streamingLimits.personalPageTtlMs;
	for (const event of page.events) {
		if (cancellation.reason !== undefined) throw cancellation.reason;
		if (key !== undefined && event.orderingKey !== key) continue;
		const type = types.get(event.event) as EventType;
		if (!isFor(owner, type, event)) continue;
		if (type.personal !== undefined && clock.monotonicMs() >= staleAtMs) return event.position - 1;
		shown.mark = markAt(page, event.position);
		yield await streamed(type, event, shown.mark);
	}
	return page.until;
}

/** @throws {FlotillaError} `FLOTILLA_TENANT_REQUIRED` */
function isFor(owner: Owner, type: EventType, { tenant }: PageEvent): boolean {
	if (type.allTenants || tenant === owner.tenant) return true;
	if (isUnstated(owner)) throw tenantRequired(`A stream has reached ${type.address} of a tenant`);
	return owner.tenant === undefined;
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

async function markBefore(from: ReadStart, { emitter, log }: EventStreamParts): Promise<Mark> {
	if (from === 'now') return log.position({ place: latest });
	if (from === 'start') {
		const { first } = await log.page({ after: 0, events: [], count: 1 });
		return { position: first - 1, epoch: undefined };
	}
	if ('time' in from) {
		if (Number.isNaN(from.time.getTime())) throw invalid(emitter, 'the time is an invalid date');
		return log.position({ beforeMs: from.time.getTime() });
	}
	if ('position' in from) {
		if (/^[1-9]\d{0,14}$/.test(String(from.position)))
			return { position: from.position - 1, epoch: undefined };
		throw invalid(emitter, `${from.position} is not a whole number from 1`);
	}
	const { service, place } = parseToken(from.token);
	if (service === emitter.name && typeof place !== 'string') return place;
	throw invalid(emitter, `the token '${from.token}' does not come from one of its streams`);
}

async function streamed(type: EventType, event: PageEvent, place: Mark): Promise<RecordedEvent> {
	const { id, position, orderingKey: key, emittedAtMs, tenant } = event;
	const token = tokenText({ service: type.service, place });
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
