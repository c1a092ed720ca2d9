import type { LaneOptions } from '../../../contract/definition.ts';
import { issue } from '../../../database/session/issue.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlRow, SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import type { Job } from '../model/job.ts';
import { priorities } from '../model/job.ts';
import { laneNameOf } from '../model/lane-overrides.ts';
import { type Claim, type ClaimRequest, isLimited, type Position } from '../model/lanes.ts';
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
		options.fair || options.concurrencyPerGroup !== undefined
			? await readByTurns(session, allowed, worker, allowance?.started)
			: await readInOrder(session, allowed, worker);
	const free = startable(rows, options);
	const heldUp = rows.filter(({ leader }) => leader !== null);
	const left = rows.find((row) => !free.includes(row));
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
		rest: left === undefined ? found.rest : positionOf(left),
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
	const { from, count } = request;
	const rows = await readLine(
		session,
		request,
		worker,
		sql`(place, entry) >= (${from.place}, ${from.entry})`,
	);
	const last = rows[count - 1];
	return { rows, rest: last && positionOf(last) };
}

function positionOf({ place, entry }: SqlRow): Position {
	return { place: Number(place), entry: Number(entry) };
}

/** Gives each group its share of the jobs, beginning after the group that had the last turn. */
async function readByTurns(
	session: SqlSession,
	request: ClaimRequest,
	worker: Worker,
	started: ReadonlyMap<string, number> = new Map(),
): Promise<Candidates> {
	const { count, from, options } = request;
	const roomOf = (group: string): number =>
		(options.concurrencyPerGroup ?? Infinity) - (started.get(group) ?? 0);
	const full = [...started.keys()].filter((group) => roomOf(group) <= 0);
	const groups = await nextGroups(session, request, count + full.length);
	const served = groups.filter((group) => roomOf(group) > 0).slice(0, count);
	const reads = served.map((group, index) => {
		const share = Math.floor(count / served.length) + (index < count % served.length ? 1 : 0);
		const own = { ...request, count: Math.min(share, roomOf(group)) };
		return readLine(session, own, worker, sql`group_key = ${group}`);
	});
	const rows = (await Promise.all(reads)).flat();
	const isSaturated = served.length === 0 && groups.length > 0;
	const memory = { group: served.at(-1) ?? request.memory.group };
	return { rows, rest: rows.length > 0 || isSaturated ? from : undefined, isSaturated, memory };
}

/** The groups that have jobs in a line, in the order of their turns. Reads one row of each. */
async function nextGroups(
	session: SqlSession,
	request: ClaimRequest,
	count: number,
): Promise<readonly string[]> {
	const read = async (start: Sql): Promise<readonly string[]> => {
		const first = sql`select min(group_key) from flotilla_jobs where ${isIn(request)}`;
		const { rows } = await session.query(sql`
			with recursive found (name, number) as (
				select (${first} and ${start}), 1
				union all
				select (${first} and group_key > name), number + 1 from found
				where name is not null and number < ${count})
			select name from found where name is not null order by number`);
		return rows.map(({ name }) => String(name));
	};
	const { group } = request.memory;
	const later = group === undefined ? [] : await read(sql`group_key > ${group}`);
	if (later.length === count) return later;
	return [...new Set([...later, ...(await read(sql`group_key >= ''`))])];
}

async function readLine(
	session: SqlSession,
	request: ClaimRequest,
	{ isAlive, dialect }: Worker,
	condition: Sql,
): Promise<readonly SqlRow[]> {
	const { rows } = await session.query(sql`
		select ${jobColumns}, job_key, case when ordering_key is not null then ${leaderOfJob} end as leader
		from flotilla_jobs as job
		where ${isIn(request)} and ${condition} and ${isAlive}
			and not exists (select 1 from flotilla_job_lanes where operation = ${laneNameOf(request.operation)} and is_paused = 1)
		order by place, entry limit ${request.count} ${skipLocked(dialect)}`);
	return rows;
}

function isIn({ operation, priority }: ClaimRequest): Sql {
	return sql`${isDue} and operation = ${operation} and priority = ${priorities.indexOf(priority)}`;
}
