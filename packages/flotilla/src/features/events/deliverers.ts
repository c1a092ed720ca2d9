import {
	changeGrant,
	expiryOf,
	type ObservedGrant,
	observeGrant,
	readGrants,
	releaseOf,
	renewalOf,
} from '../../database/lease-table.ts';
import { databaseLimits } from '../../database/limits.ts';
import { sql } from '../../database/sql.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import { somePending } from './append.ts';
import { newestPosition } from './log.ts';
import type { Share } from './shares.ts';

const prefix = 'delivery/';

/** Notifies the other instances that one has joined or left. */
const changedMessage = 'deliverers';

/** While there is nothing to deliver, a member renews its lease at this interval, and is gone after three of them. */
const idleRenewalMs = 60_000;

export interface DeliverersParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The unique name of this process. */
	readonly holder: string;
	/** How long a member must go without a renewal, while there is work, before it counts as gone. */
	readonly leaseMs: number;
	/** Called after each poll. */
	readonly onPoll: (poll: Poll) => void;
}

export interface Poll {
	readonly share: Share;
	/** The newest position of the log. */
	readonly head: number;
	readonly hasPending: boolean;
}

/** Another member, and how long it has gone without a renewal while there was work. */
interface Watched extends ObservedGrant {
	readonly overdueMs: number;
}

/**
 * The instances that share the delivery of a log. Each has a row in `flotilla_leases`, and their order gives the shares.
 *
 * An idle fleet writes almost nothing, because it does not matter then who is alive. Members renew their leases every
 * second only while a reader is behind, and after one has joined: that one may replace a member that has crashed. It
 * signals that by a renewal count that starts below zero. A mistake costs only duplicate deliveries: see `shares.ts`.
 */
export class Deliverers {
	readonly #parts: DeliverersParts;
	readonly #own: { readonly name: string; readonly holder: string };
	readonly #task: BackgroundTask;
	#others = new Map<string, Watched>();
	/** Counts only the time in which this process could read the leases. */
	#watchedMs = 0;
	#polledAtMs = 0;
	#renewedAtMs = -Infinity;
	#hadWork = false;

	constructor(parts: DeliverersParts) {
		const { database, clock, holder } = parts;
		this.#parts = parts;
		this.#own = { name: `${prefix}${holder}`, holder };
		this.#task = new BackgroundTask({
			clock,
			intervalMs: databaseLimits.pollIntervalMs,
			run: () => this.#poll(),
			// The queues report a database that is unavailable.
			onError: () => {},
		});
		database.onNotify((message) => {
			if (message === changedMessage) this.#task.wake();
		});
	}

	/** The holders of the other members, as of the last poll. */
	get others(): readonly string[] {
		return [...this.#others.values()].map(({ holder }) => holder);
	}

	start(): void {
		this.#task.start();
	}

	/** Called when the members may have changed. */
	refresh(): void {
		this.#task.wake();
	}

	/** Leaves, so that the others take over at once. */
	async close(): Promise<void> {
		const { database } = this.#parts;
		await this.#task.close();
		if (this.#renewedAtMs === -Infinity) return;
		// If this fails, the lease expires.
		await changeGrant(database, releaseOf(this.#own)).catch(() => {});
		database.notify(changedMessage);
	}

	async #poll(): Promise<void> {
		const { database, clock, onPoll } = this.#parts;
		const rows = await readGrants(database, pollQuery(clock.wallMs()));
		const own = rows.find(({ name }) => name === this.#own.name);
		const others = rows.filter((row) => row !== own);
		if (own === undefined) return this.#join(others.length > 0);
		const hasWork = Number(own.has_work) === 1 || rows.some(({ renewal }) => Number(renewal) < 0);
		const gone = this.#watch(others, hasWork);
		const isDue =
			clock.monotonicMs() - this.#renewedAtMs >=
			((hasWork && others.length > 0) || Number(own.renewal) < 0
				? databaseLimits.pollIntervalMs / 2
				: idleRenewalMs);
		if (isDue) await this.#renew();
		if (gone.length > 0) return this.#remove(gone);
		const share = { index: rows.indexOf(own), count: rows.length };
		onPoll({ share, head: Number(own.head), hasPending: Number(own.has_pending) === 1 });
	}

	/** Returns the members that are gone. */
	#watch(rows: readonly SqlRow[], hasWork: boolean): readonly Watched[] {
		const { clock, leaseMs } = this.#parts;
		const nowMs = clock.monotonicMs();
		const passedMs = Math.min(nowMs - this.#polledAtMs, databaseLimits.pollIntervalMs);
		const dueMs = hasWork && this.#hadWork ? passedMs : 0;
		this.#polledAtMs = nowMs;
		this.#watchedMs += passedMs;
		this.#hadWork = hasWork;
		const watched = rows.map((row): Watched => {
			const before = this.#others.get(String(row.name));
			const seen = observeGrant(row, before, { monotonicMs: () => this.#watchedMs });
			const isStill = hasWork && seen.renewal === before?.renewal;
			return { ...seen, overdueMs: isStill ? before.overdueMs + dueMs : 0 };
		});
		this.#others = new Map(watched.map((one) => [one.name, one]));
		return watched.filter(
			({ overdueMs, stillMs }) => overdueMs >= leaseMs || stillMs >= 3 * idleRenewalMs,
		);
	}

	async #join(hasOthers: boolean): Promise<void> {
		const { database, clock, leaseMs } = this.#parts;
		const { name, holder } = this.#own;
		const renewal = hasOthers ? -Math.ceil((2 * leaseMs) / databaseLimits.pollIntervalMs) - 4 : 0;
		this.#renewedAtMs = clock.monotonicMs();
		await changeGrant(
			database,
			sql`
			insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, ${renewal})
			on conflict (name) do nothing`,
		);
		this.#changed();
	}

	async #renew(): Promise<void> {
		const { database, clock } = this.#parts;
		const nowMs = clock.monotonicMs();
		await changeGrant(database, renewalOf(this.#own));
		this.#renewedAtMs = nowMs;
	}

	async #remove(gone: readonly Watched[]): Promise<void> {
		for (const member of gone) await changeGrant(this.#parts.database, expiryOf(member));
		this.#changed();
	}

	#changed(): void {
		this.#parts.database.notify(changedMessage);
		this.#task.wake();
	}
}

function pollQuery(nowMs: number) {
	const hasWork = sql`
		exists (select 1 from flotilla_readers where events <> '{}' and position < ${newestPosition})
		or exists (select 1 from flotilla_readers join flotilla_parked using (reader) where next_at_ms <= ${nowMs})`;
	return sql`
		select name, holder, renewal, ${newestPosition} as head,
			case when ${hasWork} then 1 else 0 end as has_work,
			case when ${somePending} then 1 else 0 end as has_pending
		from flotilla_leases where name like ${`${prefix}%`} order by name`;
}
