import { sleep } from '../../call/sleep.ts';
import type { Cancellation } from '../../context/cancellation.ts';
import { isUnstated, type Owner, tenantRequired } from '../../context/tenant-ids.ts';
import type { EventType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import { homeShard } from '../../host/registry.ts';
import type { EventReaderOptions, ReadStart, RecordedEvent } from '../../service/event-stream.ts';
import { eventLimits } from '../events/limits.ts';
import { beforeArrivals } from '../events/model/arrivals.ts';
import { isSameMark, type Mark, markAt, standingOf } from '../events/model/epochs.ts';
import { readData } from '../events/model/stored-data.ts';
import { latest, lostMark, parseToken, tokenText } from '../events/model/token.ts';
import type { FollowedLog } from './followed-log.ts';
import { streamingLimits } from './limits.ts';
import type { Page, PageEvent, PageRequest } from './log-pages.ts';
import { mergeLogs } from './merged-logs.ts';
import { retryWhileUnavailable } from './retry-while-unavailable.ts';

export interface EventStreamParts {
	readonly emitter: Contract;
	readonly log: FollowedLog;
	/** Whose events to read. Stated without a tenant: those of all. */
	readonly owner: Owner;
	readonly clock: Clock;
	readonly cancellation: Cancellation;
}

/** Reads the log of a service, or merges those of its shards. */
export async function* streamEvents(
	parts: EventStreamParts,
	options: EventReaderOptions,
): AsyncGenerator<RecordedEvent, never, undefined> {
	const { emitter, log } = parts;
	const reading = { ...parts, types: typesOf(emitter, options.only), key: options.key };
	const marks = await retryWhileUnavailable(parts, () => marksBefore(options.from, parts));
	if (!log.isSharded) {
		yield* follow({ ...reading, marks, isMerged: false }, (event, mark) =>
			streamed(reading.types, event, tokenText({ service: emitter.name, place: mark })),
		);
	}
	await retryWhileUnavailable(parts, () => log.findShards());
	const unknown = [...marks.keys()].find((shard) => !log.shards.includes(shard));
	if (unknown !== undefined) throw invalid(emitter, `it has no shard ${unknown}`);
	const merged = mergeLogs(log, { ...parts, marks }, (one, shared) =>
		follow({ ...reading, ...shared, log: one, isMerged: true }, (event, mark) => ({
			event,
			mark,
			shard: one.shard,
		})),
	);
	for await (const { event, mark, shard } of merged) {
		if (parts.cancellation.reason !== undefined) break;
		marks.set(shard, mark);
		const places = [...marks].map(([one, place]) =>
			tokenText({ service: emitter.name, shard: one, place }),
		);
		yield await streamed(reading.types, event, places.join());
	}
	throw parts.cancellation.reason;
}

interface Reading extends EventStreamParts, Pick<PageRequest, 'key'> {
	readonly types: ReadonlyMap<string, EventType>;
	/** By shard: the consumer has got all its events up to there. */
	readonly marks: Map<number, Mark>;
	/** Otherwise the reading ends when the service turns out to be sharded. */
	readonly isMerged: boolean;
}

type ItemOf<Item> = (event: PageEvent, mark: Mark) => Item | Promise<Item>;

/**
 * Replays a log and then follows it. Both are the same loop over one cursor: a notification only says when to
 * read the next page, so no event can fall between the replay and the live part.
 */
async function* follow<Item>(
	reading: Reading,
	itemOf: ItemOf<Item>,
): AsyncGenerator<Item, void, undefined> {
	const { emitter, log, types, key, marks, isMerged } = reading;
	const wanted = { events: [...types.keys()], count: eventLimits.readBatchSize };
	// An event may have been stored for a tenant before it was declared for all.
	const tenant = types.values().some(({ allTenants }) => allTenants)
		? undefined
		: reading.owner.tenant;
	const mustEnd = (): boolean => !isMerged && log.isSharded;
	let cursor = marks.get(log.shard) as Mark;
	// The cursor also passes events that the consumer does not get. It does not matter if those are lost.
	const shown = { mark: cursor };
	for (let isLive = false; ;) {
		// Live streams of different keys share their pages.
		const request: PageRequest = {
			...wanted,
			after: cursor.position,
			...(!isLive && key !== undefined && { key, tenant }),
		};
		const whole = await retryWhileUnavailable(reading, () => log.page(request));
		if (mustEnd()) return;
		const standing = standingOf(cursor, whole);
		if (standing === 'lost' && shown.mark.position < cursor.position) {
			[cursor, isLive] = [shown.mark, false];
			marks.set(log.shard, cursor);
			continue;
		}
		if (standing === 'lost') throw lostMark(emitter.name, cursor);
		if (standing === 'beyond') throw invalid(emitter, `it ends at position ${whole.head}`);
		if (standing === 'deleted') throw expired(emitter, cursor.position);
		const page = beforeArrivals(whole, (shard) => marks.get(shard)?.position ?? 0);
		if (shown.mark === cursor) shown.mark = markAt(page, cursor.position);
		cursor = markAt(page, yield* eventsOf(page, { ...reading, shown }, itemOf));
		marks.set(log.shard, cursor);
		if (page !== whole)
			await sleep(reading.clock, streamingLimits.arrivalPollMs, reading.cancellation);
		isLive = cursor.position === page.head;
		if (!isLive) continue;
		// Any other head may be that of a log that went back, which the next page shows.
		while (isSameMark(log.head ?? cursor, cursor) && !mustEnd())
			await retryWhileUnavailable(reading, () => log.changed(log.head));
	}
}

/**
 * Yields the wanted events of a page, and returns the position that it has reached.
 *
 * @param reading.shown The last event that the consumer has got, or its start.
 */
async function* eventsOf<Item>(
	page: Page,
	{ clock, cancellation, types, key, owner, shown }: Reading & { readonly shown: { mark: Mark } },
	itemOf: ItemOf<Item>,
): AsyncGenerator<Item, number, undefined> {
	const staleAtMs = clock.monotonicMs() + streamingLimits.personalPageTtlMs;
	for (const event of page.events) {
		if (cancellation.reason !== undefined) throw cancellation.reason;
		if (key !== undefined && event.orderingKey !== key) continue;
		const type = types.get(event.event) as EventType;
		if (!isFor(owner, type, event)) continue;
		if (type.personal !== undefined && clock.monotonicMs() >= staleAtMs) return event.position - 1;
		shown.mark = markAt(page, event.position);
		yield await itemOf(event, shown.mark);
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

/** Finds the start in each log, by shard. A token lacks the shards that have joined since. */
async function marksBefore(from: ReadStart, parts: EventStreamParts): Promise<Map<number, Mark>> {
	const { emitter, log } = parts;
	if (typeof from === 'object' && 'token' in from) {
		const places = parseToken(from.token).map(({ service, shard = homeShard, place }) => {
			if (service === emitter.name && typeof place !== 'string') return [shard, place] as const;
			throw invalid(emitter, `the token '${from.token}' does not come from one of its streams`);
		});
		const marks = new Map(places);
		if (!marks.has(homeShard))
			throw invalid(emitter, `the token '${from.token}' lacks its first shard`);
		return marks;
	}
	const first = await markBefore(from, parts);
	if (!log.isSharded) return new Map([[homeShard, first]]);
	await log.findShards();
	const marks = log.shards.map(async (shard) => {
		const own = log.ofShard(shard);
		const { position, epoch } =
			own === log ? first : await markBefore(from, { ...parts, log: own });
		// A token has the start of each log that has had no event yet, and needs its epoch.
		const mark =
			epoch === undefined
				? markAt(await own.page({ after: position, events: [], count: 1 }), position)
				: { position, epoch };
		return [shard, mark] as const;
	});
	return new Map(await Promise.all(marks));
}

async function markBefore(
	from: Exclude<ReadStart, { readonly token: string }>,
	{ emitter, log }: EventStreamParts,
): Promise<Mark> {
	if (from === 'now') return log.position({ place: latest });
	if (from === 'start') {
		const { first } = await log.page({ after: 0, events: [], count: 1 });
		return { position: first - 1, epoch: undefined };
	}
	if ('time' in from) {
		if (Number.isNaN(from.time.getTime())) throw invalid(emitter, 'the time is an invalid date');
		return log.position({ beforeMs: from.time.getTime() });
	}
	if (log.shard !== homeShard)
		throw invalid(emitter, 'each of its shards has its own positions. Use a token');
	if (/^[1-9]\d{0,14}$/.test(String(from.position)))
		return { position: from.position - 1, epoch: undefined };
	throw invalid(emitter, `${from.position} is not a whole number from 1`);
}

async function streamed(
	types: Reading['types'],
	event: PageEvent,
	token: string,
): Promise<RecordedEvent> {
	const { id, position, orderingKey: key, emittedAtMs, tenant } = event;
	const type = types.get(event.event) as EventType;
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
