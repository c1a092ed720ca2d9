import type { CallContext } from '../../call/call-context.ts';
import { sameJson } from '../../call/input-digest.ts';
import type { Context } from '../../context/context.ts';
import { originOf, readOrigin } from '../../context/origin.ts';
import { type Owner, ownerOf, principalFor, type TenantOptions } from '../../context/tenant-ids.ts';
import { DeclaredError } from '../../contract/declared-error.ts';
import type { TenantIds } from '../../database/migrations/tenant-ids.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlSession } from '../../host/database.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { Limits } from '../../limits.ts';
import type { AnyAggregate } from '../../service/service.ts';
import type { EmittedEvent, StreamEvent } from '../events/model/event.ts';
import { type LogAccess, type LogWriter, logOf } from '../events/runner/log-writer.ts';
import type {
	Aggregate,
	AggregateEvents,
	HistoryEntry,
	HistoryPage,
	Moment,
	Versioned,
} from './definition.ts';
import { decidedEvents, type Model } from './fold.ts';
import { eventHash } from './hash-chain.ts';
import { aggregateLimits } from './limits.ts';
import { Replay, type Until } from './replay.ts';
import {
	type CachedSnapshot,
	readSnapshot,
	type Snapshot,
	type SnapshotCache,
	writeSnapshot,
} from './snapshots.ts';
import { stateChanges } from './state-changes.ts';
import {
	dropEmptyHead,
	type Head,
	lockHead,
	lockNewHead,
	moveHead,
	readHead,
	readStream,
} from './streams.ts';

type OfTenant = Pick<TenantOptions, 'tenant'>;

const skipsAfterWrongGuess = 32;

export interface RepositoryParts {
	/** Its events are those of the contract where that has them. */
	readonly model: Model;
	readonly codeHash: () => string;
	readonly cache: SnapshotCache;
	readonly ids: TenantIds;
	readonly service: string;
	/** Whether other transactions write at the same time. */
	readonly isShared: boolean;
	/** See `Database`. */
	readonly transactionBytes: number | undefined;
	readonly limits: Limits;
}

/** The streams of one aggregate in one service. See `Aggregate` for the methods. */
export class Repository implements Omit<Aggregate<unknown, AggregateEvents>, keyof AnyAggregate> {
	readonly #parts: RepositoryParts;
	/** How many more streams are locked without first trying whether they are new. */
	#skipsLeft = 0;

	constructor(parts: RepositoryParts) {
		this.#parts = parts;
	}

	get model(): Model {
		return this.#parts.model;
	}

	change(
		t: object,
		id: string,
		decide: (state: unknown, version: number) => readonly object[],
		options: { readonly expect?: number | undefined } & OfTenant = {},
	): Promise<Versioned<unknown>> {
		const { model, isShared, ids, service } = this.#parts;
		const [log, name, { expect }] = [logOf(t), this.#streamOf(id), options];
		if (!('inTurn' in log)) throw new TypeError(`${name} cannot change in \`read\`. Use \`tx\`.`);
		const { session, context } = log.access;
		const owner = this.#ownerOf(context, options);
		const origin = { trace: context.trace, principal: principalFor(context, owner, service) };
		return log.inTurn(async () => {
			const { id: stream, tenant } = await ids.resolve(session, owner, name);
			const head = await (isShared ? this.#lock(session, stream) : readHead(session, stream));
			if (expect !== undefined) rejectStale(context, { id, version: head.version }, expect);
			let replay = await this.#load(log.access, head);
			const emitted = decidedEvents(model, decide(replay.state(), head.version)).map(
				({ type, data }) =>
					log.emission.inStoredForm({
						type,
						event: log.emission.make(type, data, { key: id, tenant }),
						tenant: owner.tenant,
					}),
			);
			const events = await linked(log, head, emitted, originOf(origin, context.cause));
			await replay.apply(events);
			// Checks the new state before the first event is written.
			let state = replay.state();
			const last = events.at(-1) ?? head;
			await log.append(events);
			if (last !== head) moveHead(session, last);
			else if (isShared && head.version === 0) dropEmptyHead(session, stream);
			for (const erasure of emitted.filter(({ type }) => type.erases)) {
				await log.erase(erasure);
				replay = await this.#load(log.access, last);
				state = replay.state();
			}
			this.#keep(replay, last, log);
			return { state, version: last.version };
		});
	}

	at(
		t: object,
		id: string,
		moment: Moment | undefined,
		options?: OfTenant,
	): Promise<Versioned<unknown>> {
		return this.#reading(t, { ...options, id }, async (access, head) => {
			const replay = await this.#load(access, head, untilOf(head, moment));
			if (replay.version === head.version) this.#keep(replay, head);
			return { state: replay.state(), version: replay.version };
		});
	}

	history(
		t: object,
		id: string,
		{ after = 0, count = aggregateLimits.readBatchSize, ...options }: HistoryPage = {},
	): Promise<readonly HistoryEntry[]> {
		checkWhole('after', after);
		checkWhole('count', count, aggregateLimits.readBatchSize);
		return this.#reading(t, { ...options, id }, async (access, head) => {
			const replay = await this.#load(access, head, untilOf(head, { version: after }));
			const entries: HistoryEntry[] = [];
			let before = replay.state();
			await replay.advance(untilOf(head, { version: replay.version + count }), (event, read) => {
				const { trace, principal: actor, cause } = readOrigin(event.context);
				const state = replay.state();
				entries.push({
					version: event.version,
					id: event.id,
					...read,
					atMs: event.emittedAtMs,
					actor,
					cause,
					correlation: trace?.traceId,
					changes: stateChanges(before, state),
				});
				before = state;
			});
			return entries;
		});
	}

	/** Whether the stored snapshot would give a stream another state than its events do. */
	async hasWrongSnapshot(access: LogAccess, head: Head): Promise<boolean> {
		const { model, codeHash } = this.#parts;
		const { stream } = head;
		const [restored, replayed] = [
			new Replay(model, access, stream),
			new Replay(model, access, stream),
		];
		try {
			const saved = await readSnapshot(access.session, { stream, codeHash: codeHash() });
			if (saved === undefined) return false;
			if (saved.version > head.version) return true;
			if (!(await restored.restore(saved, untilOf(head)))) return false;
			await replayed.advance({ ...untilOf(head), version: saved.version });
			return !sameJson(
				{ ...saved, state: restored.state() },
				{ ...replayed.snapshot(), state: replayed.state() },
			);
		} catch (error) {
			// Without a replay there is nothing to compare.
			if (isFlotillaError(error, 'FLOTILLA_AGGREGATE_UNREADABLE')) return false;
			if (isFlotillaError(error) && error.code !== 'FLOTILLA_OUTPUT_INVALID') throw error;
			return true;
		}
	}

	/** A stream that is not in memory is often new. A wrong guess costs a statement, so the next ones are left out. */
	async #lock(session: SqlSession, stream: string): Promise<Head> {
		if (this.#parts.cache.get(stream) !== undefined) return lockHead(session, stream);
		if (this.#skipsLeft > 0) this.#skipsLeft--;
		else {
			const head = await lockNewHead(session, stream);
			if (head !== undefined) return head;
			this.#skipsLeft = skipsAfterWrongGuess;
		}
		return lockHead(session, stream);
	}

	#reading<T>(
		t: object,
		{ id, ...options }: OfTenant & { readonly id: string },
		work: (access: LogAccess, head: Head) => Promise<T>,
	): Promise<T> {
		const [log, name] = [logOf(t), this.#streamOf(id)];
		const { session, context } = log.access;
		const owner = this.#ownerOf(context, options);
		const read = async (): Promise<T> => {
			const { id: stream } = await this.#parts.ids.resolve(session, owner, name);
			return work(log.access, await readHead(session, stream));
		};
		return 'inTurn' in log ? log.inTurn(read) : read();
	}

	/** Takes the state from memory, or else replays the events after the snapshot, after an earlier state in memory, or all. */
	async #load(access: LogAccess, head: Head, until = untilOf(head)): Promise<Replay> {
		const { model, cache, codeHash } = this.#parts;
		const { stream } = head;
		const replay = new Replay(model, access, stream);
		const cached = cache.get(stream);
		if (cached?.hash === head.hash && (await replay.restore(cached, until))) {
			replay.savedVersion = cached.savedVersion;
			return replay;
		}
		if (until.version >= this.#parts.limits.eventsPerSnapshot) {
			const saved = await readSnapshot(access.session, { stream, codeHash: codeHash() });
			if (saved !== undefined && (await replay.restore(saved, until)))
				replay.savedVersion = saved.version;
			// Instances of different releases replace each other's snapshots.
			else if (cached !== undefined && (await isStored(access.session, stream, cached)))
				await replay.restore(cached, until);
		}
		await replay.advance(until);
		return replay;
	}

	/** Keeps the current state in memory, and with a `log` also in the database if a snapshot is due. */
	#keep(replay: Replay, { stream, version, hash }: Head, log?: LogWriter): void {
		if (version === 0) return;
		const { cache, codeHash } = this.#parts;
		const snapshot = replay.snapshot();
		const isDue =
			log !== undefined &&
			version - replay.savedVersion >= this.#parts.limits.eventsPerSnapshot &&
			this.#reserveRoom(log, snapshot);
		if (isDue) writeSnapshot(log.access.session, { stream, codeHash: codeHash() }, snapshot);
		cache.set(
			stream,
			Object.assign(snapshot, { hash, savedVersion: isDue ? version : replay.savedVersion }),
		);
	}

	/** A snapshot only saves time, so it must not make its transaction too large. It leaves half for other rows. */
	#reserveRoom(log: LogWriter, { state }: Snapshot): boolean {
		const { transactionBytes } = this.#parts;
		if (transactionBytes === undefined) return true;
		const snapshotBytes = log.snapshotBytes + Buffer.byteLength(state);
		const eventBytes = log.events.reduce(
			(sum, { data, personal = '' }) => sum + Buffer.byteLength(data) + personal.length,
			0,
		);
		if (snapshotBytes + eventBytes > transactionBytes / 2) return false;
		log.snapshotBytes = snapshotBytes;
		return true;
	}

	#ownerOf(context: Context, { tenant }: OfTenant): Owner {
		const { allTenants } = this.#parts.model;
		return ownerOf(context, allTenants ? { allTenants } : { tenant });
	}

	#streamOf(id: string): string {
		const { name } = this.#parts.model;
		if (typeof id === 'string' && id !== '' && id.length <= formatLimits.orderingKeyLength)
			return `${name}/${id}`;
		throw new TypeError(
			`An id of the aggregate '${name}' must be a string of 1 to ${formatLimits.orderingKeyLength} characters.`,
		);
	}
}

/** Whether the events behind a state in memory have been committed. */
async function isStored(
	session: SqlSession,
	stream: string,
	{ version, hash }: CachedSnapshot,
): Promise<boolean> {
	const [last] = await readStream(session, stream, { after: version - 1, until: version });
	return last?.hash === hash;
}

/** Makes the rows that follow the head of a stream. */
async function linked(
	log: LogWriter,
	head: Head,
	emitted: readonly EmittedEvent[],
	origin: string,
): Promise<readonly StreamEvent[]> {
	const { crypto } = log.access;
	const events: StreamEvent[] = [];
	for (const one of emitted) {
		const previous = events.at(-1) ?? head;
		const event = Object.assign(await log.conceal(one), {
			stream: head.stream,
			version: previous.version + 1,
			context: origin,
			// Clocks of instances differ, but a time must select a beginning of the stream.
			emittedAtMs: Math.max(one.event.emittedAtMs, previous.emittedAtMs),
		});
		events.push(Object.assign(event, { hash: eventHash(crypto, previous.hash, event) }));
	}
	return events;
}

function rejectStale(
	context: Context,
	current: { readonly id: string; readonly version: number },
	expect: number,
): void {
	const { operation } = context as Partial<CallContext>;
	if (operation?.errors.has('stale') !== true) {
		throw new TypeError(
			`${context.cause?.address} uses \`expect\`, so it must be a command that declares the error 'stale'.`,
		);
	}
	if (current.version !== expect) throw new DeclaredError(operation.address, 'stale', current);
}

function untilOf({ version }: Head, moment: Moment = { version }): Until {
	if ('version' in moment) {
		checkWhole('version', moment.version);
		return { version: Math.min(version, moment.version), atMs: Number.POSITIVE_INFINITY };
	}
	const atMs = Number(moment.time);
	if (Number.isNaN(atMs)) throw new TypeError('`time` must be a valid Date.');
	return { version, atMs };
}

function checkWhole(name: string, value: number, most = Number.MAX_SAFE_INTEGER): void {
	if (Number.isInteger(value) && value >= 0 && value <= most) return;
	throw new TypeError(`\`${name}\` must be a whole number from 0 to ${most}, not ${value}.`);
}
