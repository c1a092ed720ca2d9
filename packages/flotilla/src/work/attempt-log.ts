import { uuidV7 } from '../context/identifiers.ts';
import { sharedNow } from '../database/clocks/shared-clock.ts';
import { errorTable } from '../errors/error-table.ts';
import { errorText } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Timer } from '../host/clock.ts';
import type { Database, SqlSession } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import {
	type AttemptRow,
	noAttempt,
	readAttempts,
	type StoredAttempt,
	writeAttempts,
} from './attempt-store.ts';
import type { Quarantine } from './quarantine.ts';
import { crashDelayMs, notStarted } from './retry-policy.ts';

export interface AttemptLogParts {
	readonly database: Pick<Database, 'transaction' | 'kind' | 'dialect' | 'nowMs'>;
	readonly host: Pick<Host, 'clock' | 'random' | 'onState'>;
	readonly quarantine: Quarantine;
	/** The number of crashes after which work has failed. */
	readonly maxCrashes: number;
}

/** The decision about an attempt that asked to start, as the log has recorded it. */
interface Admission {
	/** `suspect`: the work was in flight during a crash, and must wait for its turn in the quarantine. */
	readonly verdict: 'started' | 'suspect' | 'crashed' | 'elsewhere';
	readonly crashes: number;
}

interface Decision {
	/** Absent if the stored row stays. */
	readonly row?: AttemptRow;
	readonly admission: Admission;
}

interface Decisions {
	/** One for each request. */
	readonly admissions: readonly Admission[];
	readonly rows: ReadonlyMap<string, AttemptRow>;
}

interface Request extends PromiseWithResolvers<Admission> {
	readonly work: string;
	readonly hasTurn: boolean;
	readonly isRunning: AttemptOptions['isRunning'];
}

/** How an attempt is run and retried. */
export interface AttemptOptions {
	/**
	 * The name of the request that carries the work, if another process may run it. Losing the connection during that
	 * request counts as a crash. Losing one during a call that the work itself makes does not.
	 */
	readonly request?: string;
	/**
	 * Whether only this process retries the work. A crash soon after a failure then still counts against it: a handler that
	 * throws often leaves a promise behind, whose rejection ends the process before the failure is stored.
	 */
	readonly isRetriedHere?: boolean;
	/**
	 * Whether the process with this `worker` is known to run. Its attempt may then still be in flight, so this one does not
	 * start within a minute of it. By default it has crashed.
	 */
	readonly isRunning?: ((worker: string) => boolean) | undefined;
}

/** How long a failed attempt that is retried here still counts as in flight. */
const lingerMs = 1_000;
/** How long the end of an attempt waits for another write to share its transaction. */
const endDelayMs = 100;
/** How long the attempt of a running process is waited for. Its record may be a commit that arrived after that process gave up. */
const elsewhereMaxMs = 60_000;
const stopping = 'this process is stopping.';
const rewriteDelayMs = 1_000;
/** The turn of work that one more crash would fail. It is long, so that no other suspect can be the cause of that crash. */
const lastTurnMs = 3_600_000;

/**
 * Contains work that kills its process, by recording each attempt in the database before it runs. An attempt whose
 * record is still there at the next one has crashed. That counts as a failed attempt, and repeated crashes fail the work.
 *
 * Callers skip the log for the first attempt of new work, which would otherwise cost each piece of it a commit. Its own
 * row is the record: work that is already there when a process takes over may have run, and goes through the log.
 */
export class AttemptLog {
	readonly #parts: AttemptLogParts;
	readonly #writer: BackgroundTask;
	#worker: string | undefined;
	#requests: Request[] = [];
	/** Rows to write, at the latest together with the next start: a crash must not count against work that had ended. */
	#unwritten = new Map<string, AttemptRow>();
	/** The crashes so far of each attempt in flight. */
	readonly #inFlight = new Map<string, number>();
	/** Ends the attempts that have failed and still count as in flight. */
	readonly #lingering = new Map<string, Timer>();

	constructor(parts: AttemptLogParts) {
		this.#parts = parts;
		this.#writer = new BackgroundTask({ clock: parts.host.clock, run: () => this.#write() });
		this.#writer.start(Infinity);
	}

	/** Identifies this process in the records. */
	get worker(): string {
		const { clock, random } = this.#parts.host;
		this.#worker ??= uuidV7(clock, random);
		return this.#worker;
	}

	/**
	 * Records an attempt, and then runs it.
	 *
	 * @param work Identifies the work within the service and names it in errors, by its kind and id.
	 * @throws {FlotillaError} `FLOTILLA_WORK_CRASHED` if the previous attempt never ended, or if the process that ran this
	 *   one went away; `FLOTILLA_UNAVAILABLE` with `details.notStarted` if it could not be recorded; or its own error.
	 */
	async run<T>(work: string, attempt: () => Promise<T>, options: AttemptOptions = {}): Promise<T> {
		const admission = await this.#admit(work, false, options);
		if (admission.verdict !== 'suspect') return this.#run({ work, ...options }, admission, attempt);
		this.#parts.host.onState?.('work.quarantined');
		const isLast = admission.crashes + 1 >= this.#parts.maxCrashes;
		const turnMs = isLast ? lastTurnMs : crashDelayMs(admission.crashes);
		return this.#parts.quarantine.run(turnMs, async () =>
			this.#run({ work, ...options }, await this.#admit(work, true, options), attempt),
		);
	}

	/** Records that the attempts in flight end with a shutdown, not with a crash. Call it before others may take their work. */
	async abandon(): Promise<void> {
		for (const [work, crashes] of this.#inFlight) this.#end(work, { worker: '', crashes });
		await this.#writer.runNow();
	}

	async close(): Promise<void> {
		await this.abandon();
		await this.#writer.close();
		for (const { reject } of this.#requests.splice(0)) reject(notStarted(stopping));
	}

	async #run<T>(
		{ work, request, isRetriedHere }: AttemptOptions & { readonly work: string },
		{ verdict, crashes }: Admission,
		attempt: () => Promise<T>,
	): Promise<T> {
		if (verdict === 'elsewhere') throw notStarted('another instance is still running it.');
		if (verdict === 'crashed') throw this.#crashError(work, crashes);
		this.#stopLingering(work);
		// The previous attempt may have stopped lingering during the commit. Its end would erase the new record.
		this.#unwritten.delete(work);
		this.#inFlight.set(work, crashes);
		try {
			const result = await attempt();
			this.#end(work, noAttempt);
			return result;
		} catch (error) {
			const failure = isFlotillaError(error) ? error : undefined;
			const hasCrashed = request !== undefined && failure?.details.interrupted === request;
			// The process that the last attempt has killed may still be restarting.
			const isOutage = failure !== undefined && errorTable[failure.code]?.status === 503;
			if (hasCrashed) this.#end(work, this.#rowAfter(crashes + 1));
			else if (isOutage) this.#end(work, { worker: '', crashes });
			else if (isRetriedHere) this.#linger(work);
			else this.#end(work, noAttempt);
			// Another instance may retry the work soon, and would take the record for a crash.
			this.#writer.wake();
			throw hasCrashed ? this.#crashError(work, crashes + 1, error) : error;
		}
	}

	#admit(work: string, hasTurn: boolean, { isRunning }: AttemptOptions): Promise<Admission> {
		if (!this.#writer.isActive) return Promise.reject(notStarted(stopping));
		const request = { work, hasTurn, isRunning, ...Promise.withResolvers<Admission>() };
		// The attempts that start together share a transaction.
		if (this.#requests.push(request) === 1) this.#parts.host.clock.defer(() => this.#writer.wake());
		return request.promise;
	}

	#linger(work: string): void {
		if (!this.#inFlight.has(work)) return;
		const timer = this.#parts.host.clock.setTimer(lingerMs, () => this.#end(work, noAttempt));
		timer.keepAlive(false);
		this.#lingering.set(work, timer);
	}

	#stopLingering(work: string): void {
		this.#lingering.get(work)?.cancel();
		this.#lingering.delete(work);
	}

	#end(work: string, row: AttemptRow): void {
		this.#stopLingering(work);
		this.#inFlight.delete(work);
		this.#unwritten.set(work, row);
		this.#writer.wakeIn(endDelayMs);
	}

	async #write(): Promise<void> {
		const requests = this.#requests.splice(0);
		const unwritten = this.#unwritten;
		if (requests.length + unwritten.size === 0) return;
		this.#unwritten = new Map();
		let decided: Decisions | undefined;
		try {
			const { admissions } = await this.#parts.database.transaction(async (session) => {
				decided = await this.#record(session, requests, unwritten);
				return decided;
			}, 'read-committed');
			for (const [index, admission] of admissions.entries()) requests[index]?.resolve(admission);
		} catch (error) {
			const withdrawn =
				decided && isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN')
					? this.#withdrawn(decided.rows)
					: [];
			this.#unwritten = new Map([...unwritten, ...withdrawn, ...this.#unwritten]);
			this.#writer.wakeIn(rewriteDelayMs);
			const reason = `it could not be recorded. ${errorText(error)}`;
			for (const { reject } of requests) reject(notStarted(reason, error));
		}
	}

	async #record(
		session: SqlSession,
		requests: readonly Request[],
		ends: ReadonlyMap<string, AttemptRow>,
	): Promise<Decisions> {
		const now = sharedNow(this.#parts.database, this.#parts.host.clock);
		const works = requests.map(({ work }) => work);
		const stored = await readAttempts(session, works, now);
		const rows = new Map<string, AttemptRow>();
		const admissions = requests.map((request) => {
			const { work } = request;
			const decided = rows.get(work);
			const { row, admission } =
				decided === undefined
					? this.#decide(request, stored.get(work), ends.get(work))
					: this.#start(decided, request);
			if (row !== undefined) rows.set(work, row);
			return admission;
		});
		const remainingEnds = new Map([...ends].filter(([work]) => !rows.has(work)));
		writeAttempts(session, remainingEnds, now, this.worker);
		writeAttempts(session, rows, now);
		return { admissions, rows };
	}

	/** @param end The unwritten end of this process's last attempt. It is outdated once another process has changed the row. */
	#decide(request: Request, stored: StoredAttempt | undefined, end?: AttemptRow): Decision {
		// A row of this process without an end comes from a commit whose response was lost.
		if (stored === undefined || stored.worker === this.worker)
			return this.#start(end ?? stored ?? noAttempt, request);
		return stored.worker === '' ? this.#start(stored, request) : this.#takeOver(stored, request);
	}

	/** Ends the attempts that may be recorded but never start. Another instance would wait for them, or count a crash. */
	#withdrawn(rows: ReadonlyMap<string, AttemptRow>): readonly (readonly [string, AttemptRow])[] {
		return [...rows]
			.filter(([work, { worker }]) => worker !== '' && !this.#inFlight.has(work))
			.map(([work, { crashes }]) => [work, { worker: '', crashes }]);
	}

	/** Decides about work whose last attempt another process has started, and not ended. */
	#takeOver(stored: StoredAttempt, request: Request): Decision {
		const { worker, crashes, ageMs } = stored;
		if (!request.isRunning?.(worker)) {
			const admission = { verdict: 'crashed', crashes: crashes + 1 } as const;
			return { row: this.#rowAfter(crashes + 1), admission };
		}
		if (Math.abs(ageMs) < elsewhereMaxMs) return { admission: { verdict: 'elsewhere', crashes } };
		return this.#start(stored, request);
	}

	#start({ crashes }: AttemptRow, { hasTurn }: Request): Decision {
		if (crashes > 0 && !hasTurn) {
			return { row: { worker: '', crashes }, admission: { verdict: 'suspect', crashes } };
		}
		return { row: { worker: this.worker, crashes }, admission: { verdict: 'started', crashes } };
	}

	/** Failed work keeps all but its last crash: an operator's retry then risks only one more. */
	#rowAfter(crashes: number): AttemptRow {
		return { worker: '', crashes: Math.min(crashes, this.#parts.maxCrashes - 1) };
	}

	#crashError(work: string, crashes: number, cause?: unknown): FlotillaError {
		const times = crashes === 1 ? '' : ` ${crashes} times in a row`;
		const ended = cause === undefined ? 'crashed' : 'crashed or lost its connection';
		const message = `The process that was running ${work} ${ended}${times}.`;
		const details = { crashes, isFinal: crashes >= this.#parts.maxCrashes };
		return new FlotillaError('FLOTILLA_WORK_CRASHED', message, { details, cause });
	}
}
