import { DatabaseSync } from 'node:sqlite';
import { callHandler } from '../../../admin/testing-handlers.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import { SqliteDatabase } from '../../../database/sqlite/sqlite-database.ts';
import { withoutConcurrently } from '../../../database/statements/portable-sql.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { endOfTurn } from '../../../node/end-of-turn.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { NodeSqliteConnection } from '../../../node/sqlite-connection.ts';
import { administerJobs } from '../admin/administration.ts';
import type { Awaiting, Decision, Job, NewJob } from '../model/job.ts';
import type { Claim, LaneMemory } from '../model/lanes.ts';
import { jobsMigrations } from './migrations.ts';
import { insertJobs, type PlacedJob } from './queue.ts';
import { type Survey, survey } from './survey.ts';
import { type Turn, type TurnResult, takeTurn } from './turn.ts';

const operation = 'mailer@1/send';
const noTurn: Turn = {
	endings: [],
	progress: [],
	unstarted: [],
	dueFromMs: undefined,
	checks: 0,
	requests: [],
};

/** The jobs of a service, at a time that the test sets, in a database that counts the rows it looks at. */
export class Store {
	nowMs = 1_000;
	readonly #database: SqliteDatabase;
	#rowsSeen = 0;
	#isCounting = false;
	#sent = 0;
	#memory: LaneMemory = {};

	/** @param before Scripts, by the name of the migration before which they run. */
	constructor(before: Readonly<Record<string, string>> = {}) {
		const driver = new DatabaseSync(':memory:');
		driver.function('seen', () => ++this.#rowsSeen);
		driver.exec('create table flotilla_leases (name text primary key)');
		for (const { name, sql: text } of jobsMigrations) {
			driver.exec(before[name] ?? '');
			driver.exec(withoutConcurrently(typeof text === 'string' ? text : text.sqlite));
		}
		driver.exec('create view counted_jobs as select * from flotilla_jobs where seen()');
		const writer = new NodeSqliteConnection(driver);
		this.#database = new SqliteDatabase({
			name: 'jobs',
			endOfTurn,
			clock: nodeHost().clock,
			writer,
		});
	}

	async enqueue(count: number, given: Partial<NewJob> = {}): Promise<void> {
		const jobs = Array.from(
			{ length: count },
			(): PlacedJob => ({
				versions: { version: 1, since: 1 },
				id: `${++this.#sent}`,
				service: 'mailer',
				operation,
				orderingKey: undefined,
				input: '',
				context: '{}',
				priority: 'background',
				due: 'now',
				sentAtMs: 0,
				schemaVersion: 1,
				group: '',
				...((given.due ?? 'now') === 'now' && { place: this.nowMs }),
				...given,
			}),
		);
		await this.#transaction(async (session) => insertJobs(session, jobs, sql`${this.nowMs}`));
	}

	/** Puts the due jobs in line, and claims some. */
	async claim(
		count = 64,
		options: LaneOptions = {},
		{ admitsDue = true }: { readonly admitsDue?: boolean } = {},
	): Promise<Claim> {
		const from = { place: 0, entry: 0 };
		const request = {
			operation,
			priority: 'background',
			count,
			from,
			options,
			memory: this.#memory,
		} as const;
		const { claims } = await this.turn({
			dueFromMs: admitsDue ? 0 : undefined,
			requests: [request],
		});
		const claim = claims.get(request) as Claim;
		this.#memory = { ...this.#memory, ...claim.memory };
		return claim;
	}

	/** The jobs that may run now, in the order of their ids. They stay unclaimed. */
	async due(): Promise<readonly Job[]> {
		const jobs: Job[] = [];
		for (let isEmpty = false; !isEmpty;) {
			const claim = await this.claim();
			jobs.push(...claim.jobs);
			isEmpty = claim.rest === undefined;
		}
		await this.turn({ unstarted: jobs.map(({ id }) => id) });
		return jobs.sort((left, right) => Number(left.id) - Number(right.id));
	}

	/** Claims a job if necessary, and records the end of its call. */
	async end(job: Job, decision: Decision | Awaiting): Promise<void> {
		const claim = sql`update flotilla_jobs set state = 'running', worker = 'worker', started_ms = ${this.nowMs} where id = ${job.id}`;
		await this.#transaction((session) => session.query(claim));
		await this.turn({ endings: [{ job, decision, progress: undefined, schedule: undefined }] });
	}

	async query(statement: Sql): Promise<readonly SqlRow[]> {
		return (await this.#transaction((session) => session.query(statement))).rows;
	}

	survey(): Promise<Survey> {
		return this.#transaction((session) => survey(session, 'worker'));
	}

	/** Does to a job as an operator wants. */
	async operate(action: 'retry' | 'discard', id: string): Promise<void> {
		const clock = Object.assign(nodeHost().clock, { wallMs: () => this.nowMs });
		const queue = { database: this.#database, clock, wake: () => {} };
		await callHandler(administerJobs(new Map([['orders', queue]])), action, { id });
	}

	/** The number of rows at which the queries of `work` look, also those within its updates. */
	async rowsRead(work: () => Promise<unknown>): Promise<number> {
		this.#rowsSeen = 0;
		this.#isCounting = true;
		await work();
		this.#isCounting = false;
		return this.#rowsSeen;
	}

	turn(turn: Partial<Turn>): Promise<TurnResult> {
		const worker = {
			name: 'worker',
			isAlive: sql`1 = 1`,
			dialect: 'sqlite',
			now: sql`${this.nowMs}`,
		} as const;
		return this.#transaction((session) =>
			takeTurn(session, { ...noTurn, ...turn }, { worker, missedRuns: 100 }),
		);
	}

	#transaction<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		const counted = (text: string): string =>
			text.replaceAll(/(?<!delete )from flotilla_jobs/g, 'from counted_jobs');
		return this.#database.transaction((session) =>
			work({
				query: ({ strings, values }) =>
					session.query({ strings: this.#isCounting ? strings.map(counted) : strings, values }),
			}),
		);
	}
}
