import type { LaneOptions } from '../../../contract/definition.ts';
import { issue } from '../../../database/session/issue.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlRow, SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import type { Job } from '../model/job.ts';
import { priorities } from '../model/job.ts';
import { laneNameOf } from '../model/lane-overrides.ts';
import {
	type Claim,
	type ClaimRequest,
	earlier,
	isLimited,
	type Position,
} from '../model/lanes.ts';
import { leaderOfJob, putBehind } from './key-order.ts';
import { type Allowance, lockLane, useRate } from './lane-limits.ts';
import { jobColumns, skipLocked, toJob } from './rows.ts';
import { check, claim, isAwaiting, isDue } from './states.ts';

/** The instance that changes jobs in a transaction. */
export interface Worker {
	/** See `Workers`. */
	readonly name: string;
	/** The condition that others have not taken its jobs over. */
	readonly isAlive: Sql;
	readonly dialect: Dialect;
	/** The current time, as a piece of SQL. */
	readonly now: Sql;
}

/** Jobs that were read from a line and locked. Those with a `leader` cannot run yet. */
interface Candidates extends Omit<Claim, 'jobs'> {
	readonly rows: readonly SqlRow[];
}

/** Claims the next jobs of a line, within the limits of its lane. They count as started when the transaction commits. */
export async function claimJobs(
	session: SqlSession,
	request: ClaimRequest,
	worker: Worker,
): Promise<Claim> {
	const { operation, options, from } = request;
	const allowance = isLimited(options) ? await lockLane(session, request, worker) : undefined;
	if (allowance?.count === 0) {
		const { isSaturated, waitMs, startedFromMs } = allowance;
		return { jobs: [], rest: from, isSaturated, waitMs, memory: { startedFromMs } };
	}
	const allowed = { ...request, count: allowance?.count ?? request.count };
	const { rows, ...found } =
		options.fair === false && options.concurrencyPerGroup === undefined
			? await readInOrder(session, allowed, worker)
			: await readFairly(session, allowed, worker, allowance?.started);
	const free = startable(rows, options);
	const heldUp = rows.filter(({ leader }) => leader !== null);
	const left = rows.filter((row) => !free.includes(row)).map(positionOf);
	if (free.length > 0) {
		issue(
			session,
			sql`update flotilla_jobs set state = ${claim.to}, worker = ${worker.name}, started_ms = ${worker.now}
				where entry in (${list(free.map(({ entry }) => Number(entry)))})`,
		);
	}
	const leaders = [...new Set(heldUp.map(({ leader }) => Number(leader)))];
	const isStalled = leaders.length > 0 && (await putBehind(session, leaders, worker.dialect)) === 0;
	const rateMs = options.perSecond === undefined ? 0 : (free.length * 1_000) / options.perSecond;
	if (rateMs > 0) useRate(session, operation, (allowance as Allowance).nowMs + rateMs);
	return {
		...found,
		jobs: free.map(toJob),
		rest: left.reduce(earlier, found.rest),
		waitMs: Math.max(rateMs, isStalled ? jobLimits.lockedDelayMs : 0),
		memory: { ...found.memory, startedFromMs: allowance?.startedFromMs },
	};
}

/** Claims jobs that wait for their sagas, and whose time has come to ask again. They hold their slots already. */
export async function claimAwaiting(
	session: SqlSession,
	count: number,
	worker: Worker,
): Promise<readonly Job[]> {
	const { name, isAlive, now, dialect } = worker;
	const { rows } = await session.query(sql`
		update flotilla_jobs set state = ${check.to}, worker = ${name} where entry in (
			select entry from flotilla_jobs where ${isAwaiting} and check_ms <= ${now} and ${isAlive}
			order by check_ms limit ${count} ${skipLocked(dialect)})
		returning ${jobColumns}`);
	return rows.map(toJob);
}

/** A lane with a rate starts the jobs of a claim one after another. One that can be cancelled must not wait in memory. */
function startable(rows: readonly SqlRow[], { perSecond }: LaneOptions): readonly SqlRow[] {
	const free = rows.filter(({ leader }) => leader === null);
	if (perSecond === undefined) return free;
	const end = free.findIndex((row, index) => index > 0 && row.job_key !== null);
	return end === -1 ? free : free.slice(0, end);
}

async function readInOrder(
	session: SqlSession,
	request: ClaimRequest,
	worker: Worker,
): Promise<Candidates> {
	const rows = await readLine(session, request, worker, sql``);
	const last = rows[request.count - 1];
	return { rows, rest: last && positionOf(last) };
}

function positionOf({ place, entry }: SqlRow): Position {
	return { place: Number(place), entry: Number(entry) };
}

/**
 * Gives each group its share of the jobs, beginning after the group that had the last turn. The order of the line serves
 * as well if the claim takes all its jobs, or if they are of one group.
 */
async function readFairly(
	session: SqlSession,
	request: ClaimRequest,
	worker: Worker,
	started: ReadonlyMap<string, number> = new Map(),
): Promise<Candidates> {
	const { count, options } = request;
	const roomOf = (group: string): number =>
		(options.concurrencyPerGroup ?? Infinity) - (started.get(group) ?? 0);
	const isPerGroup = options.concurrencyPerGroup !== undefined;
	const head = await readInOrder(session, isPerGroup ? { ...request, count: 1 } : request, worker);
	if (head.rest === undefined) return head;
	const full = [...started.keys()].filter((group) => roomOf(group) <= 0);
	const groups = await nextGroups(session, request, count + full.length);
	if (!isPerGroup && groups.length === 1 && head.rows.every((row) => row.group_key === groups[0]))
		return { ...head, memory: { group: groups[0] } };
	const served = groups.filter((group) => roomOf(group) > 0).slice(0, count);
	const reads = served.map((group, index) => {
		const share = Math.floor(count / served.length) + (index < count % served.length ? 1 : 0);
		const own = { ...request, count: Math.min(share, roomOf(group)) };
		return readLine(session, own, worker, sql`and group_key = ${group}`);
	});
	const rows = (await Promise.all(reads)).flat();
	const taken = new Set(rows.map(({ id }) => id));
	const passed = head.rows.find(({ id }) => !taken.has(id));
	return {
		rows,
		rest: passed === undefined ? head.rest : positionOf(passed),
		isSaturated: served.length === 0 && groups.length > 0,
		memory: { group: served.at(-1) ?? request.memory.group },
	};
}

/** The groups that have jobs in a line, in the order of their turns: `count` of them, or all. Reads one row of each. */
async function nextGroups(
	session: SqlSession,
	request: ClaimRequest,
	count: number,
): Promise<readonly string[]> {
	// The position must not lure a planner to the index of the line, where it would read all jobs for the minimum.
	const { from } = request;
	const first = sql`
		select min(group_key) from flotilla_jobs where ${isInLine(request)} and place + 0 >= ${from.place}`;
	const walk = (name: Sql, start: Sql, end: Sql): Sql => sql`${name} (name, number) as (
		select (${first} ${start} ${end}), 1
		union all
		select (${first} and group_key > name ${end}), number + 1 from ${name}
		where name is not null and number < ${count})`;
	const { group } = request.memory;
	const [start, end] =
		group === undefined
			? [sql`and group_key >= ''`, sql`and group_key < ''`]
			: [sql`and group_key > ${group}`, sql`and group_key < ${group}`];
	// A walk would pass the dead rows of the last group, which has the most.
	const last = sql`
		select group_key from flotilla_jobs where ${isIn(request)} and group_key = ${group ?? ''}
		order by place, entry limit 1`;
	const { rows } = await session.query(sql`
		with recursive ${walk(sql`later`, start, sql``)}, ${walk(sql`wrapped`, sql``, end)}
		select 0 as part, number, name from later
		union all select 1, number, name from wrapped
		union all select 2, 0, (${last})
		order by 1, 2`);
	return [...new Set(rows.flatMap(({ name }) => (name === null ? [] : String(name))))];
}

async function readLine(
	session: SqlSession,
	request: ClaimRequest,
	{ isAlive, dialect }: Worker,
	condition: Sql,
): Promise<readonly SqlRow[]> {
	const { rows } = await session.query(sql`
		select ${jobColumns}, job_key, group_key, case when ordering_key is not null then ${leaderOfJob} end as leader
		from flotilla_jobs as job
		where ${isIn(request)} ${condition} and ${isAlive}
			and not exists (select 1 from flotilla_job_lanes where operation = ${laneNameOf(request.operation)} and is_paused = 1)
		order by place, entry limit ${request.count} ${skipLocked(dialect)}`);
	return rows;
}

/** The position skips the dead rows of PostgreSQL. */
function isIn(request: ClaimRequest): Sql {
	const { place, entry } = request.from;
	return sql`${isInLine(request)} and (place, entry) >= (${place}, ${entry})`;
}

function isInLine({ operation, priority }: ClaimRequest): Sql {
	return sql`${isDue} and operation = ${operation} and priority = ${priorities.indexOf(priority)}`;
}
