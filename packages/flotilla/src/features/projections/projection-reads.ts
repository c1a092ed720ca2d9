import { Cancellation } from '../../context/cancellation.ts';
import { databaseLimits } from '../../database/limits.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { SqlSession, SqlStatement } from '../../host/database.ts';
import { homeShard, serviceName } from '../../host/registry.ts';
import type { Limits } from '../../limits.ts';
import type { SnapshotRequest } from '../../work/unit-hooks.ts';
import type { Page } from '../event-streaming/log-pages.ts';
import { readHead } from '../event-streaming/log-positions.ts';
import { retryWhileUnavailable } from '../event-streaming/retry-while-unavailable.ts';
import { type Mark, standingOf } from '../events/model/epochs.ts';
import { latest, logName, lostMark, parseToken } from '../events/model/token.ts';
import type { GenerationStore } from './generation-store.ts';
import { type Generation, hasApplied, readable } from './generations.ts';
import { throwInvalidProjection } from './invalid-projection.ts';
import { projectionLimits } from './limits.ts';
import type { ProjectionMoves } from './projection-moves.ts';
import type { ProjectionRuntime, Source } from './runtime.ts';
import { projectionsNamed, replacePlaceholders, storedName } from './table-names.ts';

export interface ProjectionReadsParts {
	readonly runtimes: readonly ProjectionRuntime[];
	readonly store: GenerationStore;
	readonly moves: ProjectionMoves;
	/** Called when a read has waited for a second, and the projection has not moved. */
	readonly stalled: (runtime: ProjectionRuntime) => void;
	readonly clock: Clock;
	readonly limits: Limits;
}

/** The places of the tokens of a read, by name of the log. */
type Wanted = Readonly<Record<string, readonly Mark[]>>;

/** One run of the function of a `read`. */
interface Attempt {
	readonly wanted: Wanted;
	/** Why it must wait, and run again. */
	obstacle?: string;
	/** The projection that lacks events, if that is the obstacle. */
	behind?: ProjectionRuntime;
	/** A projection whose tables were those of another version. */
	borrowed?: string;
}

/** A statement with the projections that it reads, and its text for the generations that it read last. */
interface Template {
	readonly runtimes: readonly ProjectionRuntime[];
	generations: string;
	strings: SqlStatement['strings'];
}

/**
 * The snapshots of a service that has projections. A statement that names a projection reads the catalogue first, in the same
 * snapshot. So it finds the tables that were live then, and knows exactly which events they have.
 */
export class ProjectionReads {
	readonly #parts: ProjectionReadsParts;
	readonly #templates = new WeakMap<SqlStatement['strings'], Template>();

	constructor(parts: ProjectionReadsParts) {
		this.#parts = parts;
	}

	/** @throws {FlotillaError} `FLOTILLA_PROJECTION_BEHIND`, `FLOTILLA_POSITION_INVALID`, `FLOTILLA_POSITION_EXPIRED` */
	async snapshot<T>(
		work: (session: SqlSession) => Promise<T>,
		request: SnapshotRequest,
	): Promise<T> {
		const { moves, stalled, clock } = this.#parts;
		const endMs = clock.monotonicMs() + this.#parts.limits.projectionWaitMs;
		const wanted = request.after === undefined ? {} : await this.#positionsOf(request);
		using moved = moves.watch();
		let rejection: FlotillaError | undefined;
		let last = { obstacle: '', sinceMs: 0 };
		for (let isFirst = true; rejection === undefined; isFirst = false) {
			const attempt: Attempt = { wanted };
			try {
				const result = await request.take((session) => work(this.#over(session, attempt)));
				// `work` may have caught the error of its statement.
				if (attempt.obstacle === undefined) return result;
			} catch (error) {
				if (attempt.borrowed !== undefined && isOtherLayout(error)) {
					attempt.obstacle = `the new version of '${attempt.borrowed}' is still being built`;
				}
				if (attempt.obstacle === undefined) throw error;
			}
			const { obstacle, behind } = attempt;
			const nowMs = clock.monotonicMs();
			const leftMs = Math.floor(endMs - nowMs);
			if (leftMs <= 0) throw this.#behind(obstacle);
			// The obstacle names the position of the projection.
			if (obstacle !== last.obstacle) last = { obstacle, sinceMs: nowMs };
			else if (behind !== undefined && nowMs - last.sinceMs >= databaseLimits.pollIntervalMs)
				stalled(behind);
			if (behind !== undefined) moves.request();
			if (isFirst) {
				this.#checkTokens(request, (error) => {
					rejection = error;
					moved.wake();
				});
			}
			// A replica may get the rows later than the signal.
			const pollMs = request.mayLag
				? projectionLimits.replicaPollIntervalMs
				: databaseLimits.pollIntervalMs;
			await moved.wait(Math.min(leftMs, pollMs), request.cancellation);
		}
		throw rejection;
	}

	/**
	 * Rejects tokens that their logs do not have: such a one would hold its call for seconds, and then count as a
	 * failure of this service. The read does not wait for this check, because the emitter may be unavailable.
	 */
	#checkTokens({ after = [] }: SnapshotRequest, reject: (error: FlotillaError) => void): void {
		for (const { service, shard, place } of [after].flat().flatMap(parseToken)) {
			const log = this.#logOf(service, shard);
			if (log === undefined || typeof place === 'string') continue;
			const { position, epoch } = place;
			if (position <= (log.head?.position ?? 0) && epoch === log.head?.epoch) continue;
			const compare = (page: Page): void => {
				// An instance of an earlier release names no epoch, and waiting for its position does no harm.
				const standing = standingOf({ position, epoch: epoch || undefined }, page);
				const message = `A token names position ${position}, but the log of ${service} ends before it.`;
				if (standing === 'lost') reject(lostMark(service, place));
				if (standing === 'beyond') reject(new FlotillaError('FLOTILLA_POSITION_INVALID', message));
			};
			log.page({ after: position, events: [], count: 1 }).then(compare, () => {});
		}
	}

	#logOf(service: string, shard: number = homeShard): Source['log'] | undefined {
		return this.#parts.runtimes
			.flatMap(({ sources }) => sources)
			.find(({ name }) => name === service)
			?.log.ofShard(shard);
	}

	/** Turns tokens into positions. Leaves out those of logs from which no projection is derived. */
	async #positionsOf(request: SnapshotRequest): Promise<Wanted> {
		const { after = [], cancellation: call } = request;
		const { clock } = this.#parts;
		const tokens = [after].flat();
		if (tokens.length > projectionLimits.tokensPerRead) {
			const message = `A read got ${tokens.length} tokens, more than ${projectionLimits.tokensPerRead}.`;
			throw new FlotillaError('FLOTILLA_POSITION_INVALID', message);
		}
		using any = Cancellation.any([call]);
		const { cancellation } = any;
		const late = clock.setTimer(this.#parts.limits.projectionWaitMs, () =>
			cancellation.cancel(this.#behind('the service of its token does not respond')),
		);
		try {
			const wanted: Record<string, readonly Mark[]> = {};
			for (const { service, shard, place } of tokens.flatMap(parseToken)) {
				const log = this.#logOf(service, shard);
				if (log === undefined) continue;
				const mark =
					typeof place !== 'string'
						? place
						: ((await this.#latestOfReplica(service, place, request)) ??
							(await retryWhileUnavailable({ clock, cancellation }, () =>
								log.position({ place }),
							)));
				const name = logName(service, shard);
				wanted[name] = [...(wanted[name] ?? []), mark];
			}
			return wanted;
		} finally {
			late.cancel();
		}
	}

	/** Finds the end of this service's own log at the level of the read, which then needs no other instance. */
	async #latestOfReplica(
		service: string,
		place: string,
		{ mayLag, take }: SnapshotRequest,
	): Promise<Mark | undefined> {
		if (!mayLag || place !== latest || service !== this.#parts.store.database.name)
			return undefined;
		const { waiting, ...head } = await take(readHead);
		return waiting === undefined ? head : undefined;
	}

	/** Makes a session that puts the names of tables into statements. */
	#over(session: SqlSession, attempt: Attempt): SqlSession {
		let catalogue: Promise<readonly Generation[]> | undefined;
		return {
			query: async (statement) => {
				const template = this.#templateOf(statement);
				if (template.runtimes.length === 0) return session.query(statement);
				catalogue ??= this.#parts.store.list(session);
				const all = await catalogue;
				const chosen = template.runtimes.map((runtime) => this.#choose(runtime, all, attempt));
				return session.query(withTables(statement, template, chosen));
			},
		};
	}

	#choose(runtime: ProjectionRuntime, all: readonly Generation[], attempt: Attempt): Generation {
		const { projection, sources } = runtime;
		const reject = (reason: string): never => {
			attempt.obstacle = `'${projection.name}' ${reason}`;
			throw this.#behind(attempt.obstacle);
		};
		const generation = readable(all, projection) ?? reject('is still being built');
		for (const [name, marks] of Object.entries(attempt.wanted)) {
			// A token may come from a shard that this process has not heard of.
			if (!sources.some((source) => source.name === serviceName(name))) continue;
			const needs = marks.find((mark) => !hasApplied(generation, name, mark));
			if (needs === undefined) continue;
			attempt.behind = runtime;
			const has = generation.cursors[name] ?? 0;
			if (has >= needs.position) reject(`has events that ${name} has lost, and is being rebuilt`);
			reject(`has read ${name} up to position ${has}, not ${needs.position}`);
		}
		if (generation.version !== projection.version) attempt.borrowed = projection.name;
		return generation;
	}

	#templateOf({ strings }: SqlStatement): Template {
		const known = this.#templates.get(strings);
		if (known !== undefined) return known;
		const runtimes = projectionsNamed(strings.join('?')).map(
			(name) =>
				this.#parts.runtimes.find(({ projection }) => projection.name === name) ??
				throwInvalidProjection(
					name,
					`'${this.#parts.store.database.name}' reads it, but does not list it in \`projections\``,
				),
		);
		const template = { runtimes, generations: '', strings };
		this.#templates.set(strings, template);
		return template;
	}

	#behind(reason: string): FlotillaError {
		const { store, limits } = this.#parts;
		const message = `A read of ${store.database.name} stopped waiting for a projection, which may take ${limits.projectionWaitMs} ms (limit 'projectionWaitMs'): ${reason}.`;
		return new FlotillaError('FLOTILLA_PROJECTION_BEHIND', message);
	}
}

/** Keeps the same strings for the same generations, because engines find prepared statements by their identity. */
function withTables(
	statement: SqlStatement,
	template: Template,
	chosen: readonly Generation[],
): SqlStatement {
	const generations = chosen.map((one) => storedName(one, '')).join();
	if (template.generations !== generations) {
		template.generations = generations;
		template.strings = statement.strings.map((text) => replacePlaceholders(text, chosen));
	}
	return { ...statement, strings: template.strings };
}

/** Whether a query may have failed because it was written for other columns. */
function isOtherLayout(error: unknown): boolean {
	return (
		isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT') ||
		isFlotillaError(error, 'FLOTILLA_ROW_INVALID')
	);
}
