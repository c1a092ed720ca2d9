import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import fc from 'fast-check';
import { callHandler } from '../../admin/testing-handlers.ts';
import { sql } from '../../database/sql.ts';
import { SqliteDatabase } from '../../database/sqlite/sqlite-database.ts';
import type { SqlSession } from '../../host/database.ts';
import { nodeHost } from '../../node/node-host.ts';
import { NodeSqliteConnection } from '../../node/sqlite-connection.ts';
import { administerJobs } from './administration.ts';
import type { Decision, Job, NewJob } from './job.ts';
import { type DueJobs, insertJobs, readDueJobs, recordDecision } from './job-store.ts';
import { admitDelayed, putBehind } from './key-order.ts';
import { jobsMigrations } from './migration.ts';

/** The jobs of a service, at a time that the test sets, in a database that counts the rows it looks at. */
class Store {
	nowMs = 1_000;
	rowsSeen = 0;
	readonly #database: SqliteDatabase;
	#sent = 0;

	constructor() {
		const driver = new DatabaseSync(':memory:');
		driver.function('seen', () => ++this.rowsSeen);
		for (const { sql: text } of jobsMigrations) {
			driver.exec(typeof text === 'string' ? text : text.sqlite);
		}
		const writer = new NodeSqliteConnection(driver);
		this.#database = new SqliteDatabase({ name: 'jobs', clock: nodeHost().clock, writer });
	}

	async enqueue(count: number, given: Partial<NewJob> = {}): Promise<void> {
		const jobs = Array.from({ length: count }, (): NewJob => {
			const id = `${++this.#sent}`;
			return {
				id,
				service: 'mailer',
				operation: 'mailer@1/send',
				orderingKey: undefined,
				input: '',
				context: '{}',
				priority: 'background',
				due: 'now',
				sentAtMs: 0,
				schemaVersion: 1,
				...given,
			};
		});
		await this.#write(async (session) => insertJobs(session, jobs, sql`${this.nowMs}`));
	}

	/** Reads as the dispatcher does, until every job has its place. */
	async due(): Promise<readonly Job[]> {
		for (;;) {
			const { jobs, leaders, nextMs } = await this.read();
			if (leaders.length === 0 && nextMs > 0) return jobs;
			await this.#write((session) => admitDelayed(session, sql`${this.nowMs}`));
			await this.#write((session) => putBehind(session, leaders));
		}
	}

	read(): Promise<DueJobs> {
		const range = { now: sql`${this.nowMs}`, without: [], count: 64 };
		return this.#database.snapshot((session) => readDueJobs(session, range));
	}

	async end(job: Job, decision: Decision): Promise<void> {
		await this.#write((session) => recordDecision(session, job, decision, sql`${this.nowMs}`));
	}

	/** Does to a job as an operator wants. */
	async operate(action: 'retry' | 'discard', id: string): Promise<void> {
		const clock = Object.assign(nodeHost().clock, { wallMs: () => this.nowMs });
		const queue = { database: this.#database, clock, wake: () => {} };
		await callHandler(administerJobs(new Map([['orders', queue]])), action, { id });
	}

	/** From now on `rowsSeen` counts, and nothing can be written. */
	async count(): Promise<void> {
		await this.#write(async (session) => {
			await session.query(sql`alter table flotilla_jobs rename to kept_jobs`);
			await session.query(sql`create view flotilla_jobs as select * from kept_jobs where seen()`);
		});
	}

	#write(work: (session: SqlSession) => Promise<void>): Promise<void> {
		return this.#database.transaction(work);
	}
}

const ids = (jobs: readonly Job[]): readonly string[] => jobs.map(({ id }) => id);
/** Every kind of decision after a call. */
const decisions: readonly Decision[] = [
	{ state: 'ended' },
	{ state: 'retrying', delayMs: 100, attempts: 1, error: 'the mail server is unavailable' },
	{ state: 'failed', delayMs: 0, attempts: 20, error: 'the mail server is unavailable' },
	{ state: 'rejected', delayMs: 0, attempts: 1, error: 'no such address' },
];

test('a reading looks at few rows, however many jobs wait behind others or were rejected', async () => {
	const store = new Store();
	await store.enqueue(100, { orderingKey: 'rejected' });
	for (let count = 0; count < 100; count++) {
		await store.end((await store.due())[0] as Job, decisions[3] as Decision);
	}
	await store.enqueue(1, { orderingKey: 'rejected' });
	await store.enqueue(3_000, { orderingKey: 'long' });
	await store.enqueue(500, { orderingKey: 'later', due: { afterMs: 1_000 } });
	await store.enqueue(1, { orderingKey: 'later' });
	await store.enqueue(1);
	assert.deepEqual(ids(await store.due()), ['101', '102', '3602', '3603']);
	await store.count();
	await store.read();
	assert.ok(store.rowsSeen > 0 && store.rowsSeen < 20, `it looked at ${store.rowsSeen} rows`);
});

/** A job as the documents describe it. */
interface Described {
	readonly id: string;
	readonly key: string;
	state: 'open' | 'failed' | 'rejected';
	dueMs: number;
	/** Whether it has been due: then it holds up the later ones of its key until it has gone. */
	hasTurn: boolean;
}

/** The jobs that may run, by the rule in the documents. */
function runnable(jobs: readonly Described[], nowMs: number): readonly string[] {
	const holdsUp = ({ state, hasTurn }: Described): boolean => state !== 'rejected' && hasTurn;
	return jobs
		.filter(({ key, state, dueMs }, index) => {
			const isHeldUp = jobs.slice(0, index).some((one) => one.key === key && holdsUp(one));
			return state === 'open' && dueMs <= nowMs && !isHeldUp;
		})
		.map(({ id }) => id);
}

type Action =
	| { readonly enqueue: string; readonly afterMs: number }
	| { readonly end: number; readonly decision: Decision }
	| { readonly operate: 'retry' | 'discard'; readonly on: number }
	| { readonly passMs: number };

const actions: fc.Arbitrary<Action[]> = fc.array(
	fc.oneof(
		fc.record({ enqueue: fc.constantFrom('a', 'b'), afterMs: fc.constantFrom(0, 0, 50, 200) }),
		fc.record({ end: fc.nat(20), decision: fc.constantFrom(...decisions) }),
		fc.record({ operate: fc.constantFrom('retry' as const, 'discard' as const), on: fc.nat(20) }),
		fc.record({ passMs: fc.constantFrom(10, 100) }),
	),
	{ minLength: 10, maxLength: 60 },
);

test('whatever happens to them, the jobs of a key run in order, and none is forgotten', async () => {
	const check = async (steps: readonly Action[]): Promise<void> => {
		const store = new Store();
		const jobs: Described[] = [];
		let sent = 0;
		for (const step of steps) {
			const due = await store.due();
			for (const job of jobs) job.hasTurn ||= job.dueMs <= store.nowMs;
			assert.deepEqual(ids(due).toSorted(), runnable(jobs, store.nowMs).toSorted());
			if ('enqueue' in step) {
				const { enqueue: key, afterMs } = step;
				await store.enqueue(1, { orderingKey: key, due: afterMs === 0 ? 'now' : { afterMs } });
				const dueMs = store.nowMs + afterMs;
				jobs.push({ id: `${++sent}`, key, state: 'open', dueMs, hasTurn: false });
				continue;
			}
			if ('passMs' in step) {
				store.nowMs += step.passMs;
				continue;
			}
			const called = 'end' in step ? due[step.end % due.length] : undefined;
			const job =
				'on' in step ? jobs[step.on % jobs.length] : jobs.find(({ id }) => id === called?.id);
			if (job === undefined) continue;
			if ('operate' in step) await store.operate(step.operate, job.id);
			else await store.end(called as Job, step.decision);
			changed(jobs, job, 'operate' in step ? step.operate : step.decision, store.nowMs);
		}
	};
	await fc.assert(fc.asyncProperty(actions, check), { numRuns: 150 });
});

/** Applies the end of a call, or the wish of an operator, to a described job. */
function changed(
	jobs: Described[],
	job: Described,
	change: Decision | 'retry' | 'discard',
	nowMs: number,
): void {
	if (change === 'discard' || (change !== 'retry' && change.state === 'ended')) {
		jobs.splice(jobs.indexOf(job), 1);
	} else if (change === 'retry') {
		Object.assign(job, { state: 'open', dueMs: Math.min(job.dueMs, nowMs), hasTurn: true });
	} else {
		job.state = change.state === 'retrying' ? 'open' : change.state;
		job.dueMs = nowMs + change.delayMs;
	}
}
