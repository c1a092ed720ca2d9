import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { backoffMs } from '../../host/backoff.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { databaseLimits } from '../limits.ts';
import { sql } from '../statements/sql.ts';

const POLL_INTERVAL_MS = 100;
const BACKOFF_MAX_MS = 5_000;

/** The default `deadlock_timeout`. Autovacuum yields its lock to a statement that has waited this long. */
const AUTOVACUUM_YIELDS_MS = 1_000;

/** A session that holds a lock. Without `pg_read_all_stats`, the server hides the query and age of other roles. */
interface Blocker {
	/** 0 for a prepared transaction. */
	readonly pid: number;
	readonly application: string;
	readonly query: string;
	/** The age of its transaction. */
	readonly ageMs: number | undefined;
	readonly isAutovacuum: boolean;
}

/** A migration that a process of the server runs. */
export interface RunningMigration {
	readonly database: Database;
	readonly migration: string;
	readonly pid: number;
}

export interface MigrationWaitOptions {
	/** The limit `migrationWaitMs`. */
	readonly waitMs: number;
	readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void;
}

export function waitOptionsOf(limits: Limits, telemetry: Telemetry): MigrationWaitOptions {
	return {
		waitMs: limits.migrationWaitMs,
		warn: (message, fields) => telemetry.log('warn', message, fields),
	};
}

/**
 * The waits of migrations for locks on PostgreSQL. While a migration waits, all queries on its table queue behind it. So
 * it waits briefly, rolls back, and retries later.
 */
export class MigrationWaits {
	/** The databases for which `holdLocks` has ended before the migrations of the others. */
	readonly committedEarly: Set<string> = new Set();
	readonly #clock: Clock;
	readonly #options: MigrationWaitOptions;
	/** The last migration that was watched, and the last blocker that was seen. */
	#last: { readonly running: RunningMigration; blocker?: Blocker } | undefined;
	#hasMetAutovacuum = false;

	constructor(clock: Clock, options: MigrationWaitOptions) {
		this.#clock = clock;
		this.#options = options;
	}

	/** The `lock_timeout` of a statement that blocks other queries while it waits. */
	get briefTimeoutMs(): number {
		const extraMs = this.#hasMetAutovacuum ? AUTOVACUUM_YIELDS_MS : 0;
		return databaseLimits.migrationLockTimeoutMs + extraMs;
	}

	/** The `lock_timeout` of a statement that does not. */
	get patientTimeoutMs(): number {
		return Math.max(this.#options.waitMs, this.briefTimeoutMs);
	}

	/**
	 * Retries an attempt after each lock timeout or deadlock of a watched migration.
	 *
	 * @throws {FlotillaError} `FLOTILLA_MIGRATION_FAILED` after `waitMs`.
	 */
	async retry<T>(attempt: () => Promise<T>): Promise<T> {
		const { waitMs } = this.#options;
		const startMs = this.#clock.monotonicMs();
		for (let failures = 1; ; failures++) {
			try {
				return await attempt();
			} catch (cause) {
				if (!isFlotillaError(cause, 'FLOTILLA_DATABASE_CONTENTION') || !this.#last) throw cause;
				const { running, blocker } = this.#last;
				const leftMs = startMs + waitMs - this.#clock.monotonicMs();
				if (leftMs <= 0) {
					const message = `The migration '${running.migration}' of '${running.database.name}' got no lock within ${waitMs} ms (limit 'migrationWaitMs'). ${describe(blocker)}`;
					throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause });
				}
				this.#log(running, blocker);
				this.#hasMetAutovacuum = blocker?.isAutovacuum === true;
				const delayMs = backoffMs(failures, databaseLimits.migrationLockTimeoutMs, BACKOFF_MAX_MS);
				await this.delay(Math.min(delayMs, leftMs));
			}
		}
	}

	/** Polls for the blocker while `work` runs, because the error of a timeout does not name it. */
	async watch(running: RunningMigration, work: () => Promise<unknown>): Promise<void> {
		const last: { running: RunningMigration; blocker?: Blocker } = { running };
		this.#last = last;
		let timer: Timer | undefined;
		let sightings = 0;
		const poll = async (): Promise<void> => {
			const blocker = await blockerOf(running).catch(() => undefined);
			sightings = blocker !== undefined && blocker.pid === last.blocker?.pid ? sightings + 1 : 0;
			if (blocker !== undefined) last.blocker = blocker;
			// Only a patient statement waits for a second.
			if (sightings === 1_000 / POLL_INTERVAL_MS) this.#log(running, blocker);
			if (timer !== undefined) timer = schedule();
		};
		const schedule = (): Timer => this.#clock.setTimer(POLL_INTERVAL_MS, () => void poll());
		timer = schedule();
		try {
			await work();
		} finally {
			timer.cancel();
			timer = undefined;
		}
	}

	/**
	 * Waits for the migrations of other databases, so that all commit or none. The running version waits for the tables
	 * of this one in the meantime, so this returns before its queries would time out.
	 */
	async holdLocks({ name }: Database, others: Promise<unknown>): Promise<void> {
		const timeout = Promise.withResolvers<void>();
		const timer = this.#clock.setTimer(databaseLimits.migrationHoldMs, () => {
			this.committedEarly.add(name);
			timeout.resolve();
		});
		await Promise.race([others, timeout.promise]).finally(() => timer.cancel());
	}

	delay(delayMs: number): Promise<void> {
		return new Promise((resolve) => this.#clock.setTimer(delayMs, resolve));
	}

	#log({ database, migration }: RunningMigration, blocker: Blocker | undefined): void {
		this.#options.warn('a migration waits for a lock', {
			database: database.name,
			migration,
			blocker_pid: blocker?.pid,
			blocker_application: blocker?.application,
			blocker_query: blocker?.query,
			blocker_age_ms: blocker?.ageMs,
		});
	}
}

/** Returns the oldest transaction for which a migration waits. */
async function blockerOf({ database, pid }: RunningMigration): Promise<Blocker | undefined> {
	const query = sql`
		select pid, application_name, left(query, 200) as query, usesysid is null and pid <> 0 as is_autovacuum,
			cast(extract(epoch from clock_timestamp() - xact_start) * 1000 as bigint) as age_ms
		from unnest(pg_blocking_pids(${pid})) as pid left join pg_stat_activity using (pid)
		order by xact_start limit 1`;
	const [row] = (await database.snapshot((session) => session.query(query))).rows;
	if (row === undefined) return undefined;
	return {
		pid: Number(row.pid),
		application: String(row.application_name ?? ''),
		query: row.pid === 0 ? 'a prepared transaction' : String(row.query),
		ageMs: row.age_ms === null ? undefined : Number(row.age_ms),
		isAutovacuum: row.is_autovacuum === true,
	};
}

function describe(blocker: Blocker | undefined): string {
	if (blocker === undefined) return 'Look for the blocker in pg_stat_activity.';
	const { pid, application, query, ageMs } = blocker;
	const age = ageMs === undefined ? '' : `, in a transaction for ${ageMs} ms`;
	return `The blocker is process ${pid} of '${application}'${age}: ${query}.`;
}
