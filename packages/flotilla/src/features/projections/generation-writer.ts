import { reportFailure } from '../../admin/failed-work.ts';
import { backgroundContext } from '../../context/background.ts';
import { runInContext } from '../../context/current.ts';
import { TraceContext } from '../../context/trace-context.ts';
import { errorText } from '../../errors/error-text.ts';
import type { SqlSession } from '../../host/database.ts';
import { serviceName } from '../../host/registry.ts';
import { withDefaults } from '../../work/retry-policy.ts';
import { streamingLimits } from '../event-streaming/limits.ts';
import type { Page, PageEvent } from '../event-streaming/log-pages.ts';
import { beforeArrivals } from '../events/model/arrivals.ts';
import { isSameMark, type Mark, markAt } from '../events/model/epochs.ts';
import { redacted, splitPersonal } from '../events/model/personal-fields.ts';
import { readData, upcastEvent } from '../events/model/stored-data.ts';
import { logName } from '../events/model/token.ts';

import type { Projecting, ProjectionHandler } from './definition.ts';
import { sessionsOf } from './generation-session.ts';
import {
	awaitsRebuild,
	cursorIn,
	type Failure,
	failedProjectionId,
	failureStateOf,
	type Generation,
	isLost,
	liveOf,
} from './generations.ts';
import { LogPace } from './log-pace.ts';
import { pipelined } from './pipelined.ts';
import type { ProjectionRuntime, Source } from './runtime.ts';
import { storedName, tablePieces } from './table-names.ts';

const noFailure: Failure = { error: undefined, attempts: 0, hasFailed: false };

/** Applies events to the tables of one generation, a batch at a time. */
export class GenerationWriter {
	/** The last known state. */
	generation: Generation;
	readonly #runtime: ProjectionRuntime;
	readonly #tables: Projecting['tables'];
	readonly #withTables: (session: SqlSession) => SqlSession;
	readonly #paces = new Map<Source, LogPace>();
	/** The time of emission of the event at each cursor. */
	readonly #cursorTimes = new Map<Source, number | undefined>();
	/** The logs whose next event fails. */
	readonly #failures = new Map<Source, Failure>();

	constructor(runtime: ProjectionRuntime, generation: Generation) {
		this.#runtime = runtime;
		this.generation = generation;
		const names = Object.keys(runtime.projection.layout);
		this.#tables = tablePieces(names, (table) => storedName(generation, table));
		this.#withTables = sessionsOf(generation);
	}

	/** Takes the stored state, in which an operator may have asked for a retry. */
	reloaded(generation: Generation): void {
		if (generation.attempts < this.generation.attempts) {
			for (const pace of this.#paces.values()) pace.retryNow();
			this.#failures.clear();
		}
		this.generation = generation;
	}

	/** How far the generation is behind the last known head of a log. */
	lag(source: Source): { readonly positions: number; readonly seconds: number } {
		const positions = Math.max(0, (source.paced.head ?? 0) - this.#cursorOf(source));
		const nowMs = this.#runtime.host.clock.wallMs();
		const atMs = this.#cursorTimes.get(source) ?? nowMs;
		return { positions, seconds: positions === 0 ? 0 : Math.max(0, nowMs - atMs) / 1_000 };
	}

	/** The time until the next batch of a log is due; `Infinity` when there is none. */
	dueInMs(source: Source): number {
		const { dueMs } = this.#paceOf(source);
		const { hasFailed, marks } = this.generation;
		if (hasFailed || marks[source.name] === 'lost' || this.lag(source).positions === 0)
			return Number.POSITIVE_INFINITY;
		return dueMs - this.#runtime.host.clock.monotonicMs();
	}

	/** Applies the next batch of a log. @returns Whether it did; otherwise `generation` may be out of date. */
	async step(source: Source): Promise<boolean> {
		const pace = this.#paceOf(source);
		let page: Page | undefined;
		let isApplied = false;
		try {
			const after = this.#cursorOf(source);
			const next = await source.paced.page({ after, events: source.events, count: pace.count });
			const cursor = cursorIn(this.generation, source.name);
			if (cursor !== 'lost' && isLost(cursor, next)) {
				await this.#replaceLost(source, cursor);
				return false;
			}
			if (after + 1 < next.first) await this.#checkMayMiss(source, next);
			const { cursors } = this.generation;
			page = beforeArrivals(
				next,
				(shard) => cursors[logName(serviceName(source.name), shard)] ?? 0,
			);
			this.#cursorTimes.set(source, page.events[0]?.emittedAtMs);
			isApplied = (page !== next && page.until === after) || (await this.#attempt(source, page));
			const last = page.until === page.head ? undefined : page.events.at(-1);
			this.#cursorTimes.set(source, last?.emittedAtMs);
			this.#failures.delete(source);
			pace.succeeded(page);
			if (page !== next)
				pace.dueMs = this.#runtime.host.clock.monotonicMs() + streamingLimits.arrivalPollMs;
		} catch (error) {
			this.#failed(source, page, error);
		}
		const failures = [...this.#failures.values()];
		await this.#report(failures.find(({ hasFailed }) => hasFailed) ?? failures[0] ?? noFailure);
		return isApplied;
	}

	/**
	 * Replaces the generation if a log has gone back to before its cursor, and has no batch that would show it.
	 *
	 * @returns Whether `generation` is out of date.
	 */
	async checkCursor(source: Source): Promise<boolean> {
		const cursor = cursorIn(this.generation, source.name);
		const head = source.paced.headMark;
		if (cursor === 'lost' || head === undefined) return false;
		if (!awaitsRebuild(this.generation, source.name)) {
			if (head.position > cursor.position || isSameMark(head, cursor)) return false;
			const page = await source.log
				.page({ after: cursor.position, events: [], count: 1 })
				.catch(() => undefined);
			if (page === undefined || !isLost(cursor, page)) return false;
		}
		await this.#replaceLost(source, cursor);
		return true;
	}

	async #replaceLost({ name }: Source, { position }: Mark): Promise<void> {
		const { store, projection, logger } = this.#runtime;
		if (!(await store.replaceLost(projection, this.generation, name))) return;
		const fields = { projection: projection.name, emitter: name, position };
		logger.error('a log went back in time, so a projection is rebuilt', fields);
	}

	/** @throws {Error} The generation must not pass the events that the log has deleted. */
	async #checkMayMiss({ name }: Source, { first }: Page): Promise<void> {
		const { store, projection, logger } = this.#runtime;
		if (projection.allowMissingEvents) return;
		// Otherwise queries would keep reading tables that nothing updates.
		if (this.generation.state === 'building' && liveOf(await store.list(), projection).length > 0) {
			const fields = { projection: projection.name, emitter: name };
			logger.warn('a projection is rebuilt without events that the log has deleted', fields);
			return;
		}
		const message = `The log of ${name} has deleted its events before position ${first}, so the projection '${projection.name}' may be incomplete. If it needs none of them, give it \`allowMissingEvents: true\`.`;
		throw new Error(message);
	}

	#attempt(source: Source, page: Page): Promise<boolean> {
		const [first] = page.events;
		const commit = (): Promise<boolean> => this.#commit(source, page);
		if (first === undefined || !this.#paceOf(source).mayHaveRun(this.#cursorOf(source)))
			return commit();
		const work = `the projection ${failedProjectionId(this.generation)} on the event ${first.id}`;
		return this.#runtime.attempts.run(work, commit, { isRetriedHere: true });
	}

	async #commit(source: Source, page: Page): Promise<boolean> {
		const { store, moves, projection, host } = this.#runtime;
		const { generation } = this;
		const read = page.until - Math.max(this.#cursorOf(source), page.first - 1);
		const cursors = { ...generation.cursors, [source.name]: page.until };
		const marks = { ...generation.marks, [source.name]: markAt(page, page.until) };
		const next = { ...generation, cursors, marks, positionsRead: generation.positionsRead + read };
		const isApplied = await store.advance(generation, next, await this.#batchOf(page.events));
		host.onState?.(isApplied ? 'projection.advanced' : 'projection.overtaken');
		if (!isApplied) return false;
		this.generation = next;
		if (generation.state === 'live') moves.advanced();
		if (page.events.some(({ event }) => projection.handlers.get(event)?.type.erases))
			store.database.purge?.();
		return true;
	}

	/** Validates events, which may await anything, and returns the work of their transaction, which may not. */
	async #batchOf(events: readonly PageEvent[]): Promise<(session: SqlSession) => Promise<void>> {
		const { projection, host } = this.#runtime;
		const context = {
			...backgroundContext(TraceContext.root(host.random)),
			inTransaction: true,
			tenant: undefined as string | undefined,
		};
		const steps: ((t: Projecting['t']) => unknown)[] = [];
		for (const event of events) {
			const { type, apply } = projection.handlers.get(event.event) as ProjectionHandler;
			const { id, position, emittedAtMs, tenant } = event;
			const data = await readData(type, event);
			steps.push((t) => {
				// The events share a transaction, and run one after another.
				context.tenant = tenant;
				return apply(data, { t, tables: this.#tables, id, position, emittedAtMs, tenant });
			});
		}
		const applyAll = async (t: Projecting['t']): Promise<void> => {
			await pipelined(t, steps);
		};
		return async (session) => {
			const { t, end } = this.#runtime.handles.writer(this.#withTables(session));
			await runInContext(context, applyAll, t, undefined);
			end();
		};
	}

	#failed(source: Source, page: Page | undefined, error: unknown): void {
		const { host, projection, limits } = this.#runtime;
		const pace = this.#paceOf(source);
		const policy = withDefaults(projection.retry, {
			maxAttempts: limits.projectionAttempts,
			initialDelayMs: 50,
			maxDelayMs: limits.projectionBackoffMaxMs,
			jitter: 0,
		});
		const random = (): number => host.random.next();
		const setback = pace.failed(page, error, { policy, nowMs: host.clock.monotonicMs(), random });
		host.onState?.('projection.retried');
		if (setback === 'narrowing') return;
		const event = page?.events[0];
		host.onHandlerError?.(
			`the projection ${projection.name}${event ? ` on ${event.event}` : ''}`,
			error,
		);
		if (setback === 'outage') return;
		this.#failures.set(source, {
			error: event === undefined ? errorText(error) : this.#describe(event, error),
			attempts: pace.attempts,
			hasFailed: setback === 'failed',
		});
	}

	/** Names a poison event and its error, without its personal fields. */
	#describe(stored: PageEvent, error: unknown): string {
		const { type } = this.#runtime.projection.handlers.get(stored.event) as ProjectionHandler;
		const current = upcastEvent(type, stored);
		const shown =
			type.personal && 'value' in current
				? redacted(error, splitPersonal(Object(current.value), type.personal).personal)
				: error;
		return `${stored.event} at position ${stored.position}: ${errorText(shown)}`;
	}

	async #report(failure: Failure): Promise<void> {
		const { store, telemetry } = this.#runtime;
		const { generation } = this;
		const { error, attempts, hasFailed } = failure;
		if (error === generation.error && attempts === generation.attempts) return;
		await store.report(generation, failure);
		this.generation = { ...generation, ...failure };
		if (error === undefined || (error === generation.error && !hasFailed)) return;
		reportFailure(telemetry, store.database.name, {
			kind: 'projection',
			id: failedProjectionId(generation),
			name: generation.projection,
			state: failureStateOf(failure),
			attempts,
			error,
		});
	}

	#cursorOf({ name }: Source): number {
		return this.generation.cursors[name] ?? 0;
	}

	#paceOf(source: Source): LogPace {
		const pace = this.#paces.get(source) ?? new LogPace(this.generation.attempts);
		this.#paces.set(source, pace);
		pace.sawHead(source.paced.head);
		return pace;
	}
}
