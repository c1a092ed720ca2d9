import { backgroundContext } from '../../context/background.ts';
import { runInContext } from '../../context/current.ts';
import { TraceContext } from '../../context/trace-context.ts';
import { databaseLimits } from '../../database/limits.ts';
import { writer } from '../../database/reading.ts';
import { errorText } from '../../errors/error-text.ts';
import { backoffMs } from '../../host/backoff.ts';
import type { SqlSession } from '../../host/database.ts';
import { isTransient } from '../event-streaming/followed-log.ts';
import type { Page, PageEvent } from '../event-streaming/log-pages.ts';
import { redacted } from '../events/erasing-subscriber.ts';
import { eventLimits } from '../events/limits.ts';
import { splitPersonal } from '../events/personal-fields.ts';
import { readData, upcastEvent } from '../events/stored-data.ts';
import { latest } from '../events/token.ts';
import type { Projecting, ProjectionHandler } from './definition.ts';
import { type Generation, rewoundError } from './generations.ts';
import { pipelined } from './pipelined.ts';
import type { ProjectionRuntime, Source } from './runtime.ts';
import { storedName, tablePieces } from './table-names.ts';

/** How a generation gets on with one log. */
interface LogProgress {
	/** The events of the next batch. A failure halves it, which singles out a poison event; a success doubles it. */
	count: number;
	failures: number;
	/** The time of the next attempt, on the monotonic clock. */
	dueMs: number;
	/** The time of emission of the event at the cursor. */
	atMs: number | undefined;
	error: string | undefined;
}

const retryFirstMs = 50;

/** Applies events to the tables of one generation, a batch at a time. */
export class GenerationWriter {
	/** The last known state. */
	generation: Generation;
	readonly #runtime: ProjectionRuntime;
	readonly #tables: Projecting['tables'];
	readonly #paces = new Map<Source, LogProgress>();

	constructor(runtime: ProjectionRuntime, generation: Generation) {
		this.#runtime = runtime;
		this.generation = generation;
		const names = Object.keys(runtime.projection.layout);
		this.#tables = tablePieces(names, (table) => storedName(generation, table));
	}

	/** How far the generation is behind the last known head of a log. */
	lag(source: Source): { readonly positions: number; readonly seconds: number } {
		const positions = Math.max(0, (source.log.head ?? 0) - this.#cursorOf(source));
		const nowMs = this.#runtime.host.clock.wallMs();
		const { atMs = nowMs } = this.#paceOf(source);
		return { positions, seconds: positions === 0 ? 0 : Math.max(0, nowMs - atMs) / 1_000 };
	}

	/** The time until the next batch of a log is due; `Infinity` when there is none. */
	dueInMs(source: Source): number {
		if (this.lag(source).positions === 0) return Number.POSITIVE_INFINITY;
		return this.#paceOf(source).dueMs - this.#runtime.host.clock.monotonicMs();
	}

	/** Applies the next batch of a log. @returns Whether it did; otherwise `generation` may be out of date. */
	async step(source: Source): Promise<boolean> {
		const pace = this.#paceOf(source);
		let page: Page | undefined;
		let isApplied = false;
		try {
			const after = this.#cursorOf(source);
			page = await source.log.page({ after, events: source.events, count: pace.count });
			pace.atMs = page.events[0]?.emittedAtMs;
			isApplied = await this.#commit(source, page);
			const count = Math.min(pace.count * 2, eventLimits.readBatchSize);
			const atMs = page.until === page.head ? undefined : page.events.at(-1)?.emittedAtMs;
			this.#paces.set(source, { count, atMs, failures: 0, dueMs: 0, error: undefined });
		} catch (error) {
			this.#failed(pace, page?.events ?? [], error);
		}
		await this.#report(this.#paces.values().find(({ error }) => error !== undefined)?.error);
		return isApplied;
	}

	/**
	 * Whether a log ends before the cursor, as after a restore from a backup. Records that, because the log uses its
	 * positions again: the generation misses those events, and soon nothing shows it.
	 */
	async isAheadOf(source: Source): Promise<boolean> {
		const { name, log } = source;
		const cursor = this.#cursorOf(source);
		if ((log.head ?? cursor) >= cursor || (await log.position({ place: latest })) >= cursor)
			return false;
		await this.#report(`the log of ${name} ${rewoundError}`);
		return true;
	}

	async #commit(source: Source, page: Page): Promise<boolean> {
		const { store, logger, moved, projection } = this.#runtime;
		const { generation } = this;
		const read = page.until - Math.max(this.#cursorOf(source), page.first - 1);
		const cursors = { ...generation.cursors, [source.name]: page.until };
		const next = { ...generation, cursors, positionsRead: generation.positionsRead + read };
		if (!(await store.advance(generation, next, await this.#batchOf(page.events)))) return false;
		this.generation = next;
		if (generation.state === 'live') moved();
		if (page.events.some(({ event }) => projection.handlers.get(event)?.type.erases))
			store.database.purge?.();
		if ((generation.cursors[source.name] ?? 0) + 1 < page.first) {
			const fields = { projection: generation.projection, emitter: source.name };
			logger.warn('a projection may lack events that the log has deleted', fields);
		}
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
		return (session) =>
			runInContext(context, applyAll, writer(session, this.#runtime.limits), undefined);
	}

	#failed(pace: LogProgress, events: readonly PageEvent[], error: unknown): void {
		const [event] = events;
		if (event !== undefined) pace.count = Math.ceil(events.length / 2);
		if (events.length > 1) return;
		const handler = `the projection ${this.generation.projection}${event ? ` on ${event.event}` : ''}`;
		this.#runtime.host.onHandlerError?.(handler, error);
		const pauseMaxMs = isTransient(error)
			? databaseLimits.pollIntervalMs
			: eventLimits.deliveryRetryMaxMs;
		const pauseMs = backoffMs(++pace.failures, retryFirstMs, pauseMaxMs);
		pace.dueMs = this.#runtime.host.clock.monotonicMs() + pauseMs;
		if (isTransient(error)) return;
		pace.error = event === undefined ? errorText(error) : this.#describe(event, error);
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

	async #report(error: string | undefined): Promise<void> {
		const { store, logger } = this.#runtime;
		if (error === this.generation.error || this.generation.error?.endsWith(rewoundError)) return;
		if (error !== undefined)
			logger.error('a projection is stuck', { projection: this.generation.projection, error });
		await store.report(this.generation, error);
		this.generation = { ...this.generation, error };
	}

	#cursorOf({ name }: Source): number {
		return this.generation.cursors[name] ?? 0;
	}

	#paceOf(source: Source): LogProgress {
		const pace = this.#paces.get(source) ?? {
			count: eventLimits.readBatchSize,
			failures: 0,
			dueMs: 0,
			atMs: undefined,
			error: undefined,
		};
		this.#paces.set(source, pace);
		return pace;
	}
}
