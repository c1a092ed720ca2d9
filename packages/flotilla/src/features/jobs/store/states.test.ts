import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlRow } from '../../../host/database.ts';
import type { Awaiting, Decision, Job } from '../model/job.ts';
import {
	holds,
	type JobEvent,
	type JobState,
	jobEvents,
	jobStates,
	nextState,
} from '../model/job-life.ts';
import { stateOf } from './rows.ts';
import * as states from './states.ts';
import { Store } from './testing-store.ts';

test('the SQL of each event selects the states of the model, and gives their next ones', async () => {
	const store = new Store();
	const events = jobEvents.filter((event) => event in states);
	assert.equal(events.length, 10);
	for (const event of events) {
		const { from, to } = Reflect.get(states, event) as states.Transition;
		for (const state of jobStates) {
			for (const place of [undefined, 1]) {
				const [row] = await store.query(sql`
					select ${to} as next from (select ${state} as state, ${place} as place) where ${from}`);
				assert.equal(row?.next, nextState(state, event, place !== undefined), `${state} ${event}`);
			}
		}
	}
});

test('each condition of a state has its partial index', async () => {
	const store = new Store();
	const { isTimed, isDue, isAwaiting, isRejected, holdsSlot } = states;
	const indexes = await store.query(sql`select sql from sqlite_schema where type = 'index'`);
	for (const { strings } of [isTimed, isDue, isAwaiting, isRejected, holdsSlot])
		assert.ok(
			indexes.some((index) => String(index.sql).endsWith(`where ${strings[0]}`)),
			strings[0],
		);
});

const outcomes: readonly (readonly [Decision | Awaiting, JobEvent])[] = [
	[{ state: 'ended' }, 'complete'],
	[{ state: 'retrying', delayMs: 100, attempts: 1, error: 'no route' }, 'backOff'],
	[{ state: 'failed', delayMs: 0, attempts: 20, error: 'no route' }, 'fail'],
	[{ state: 'rejected', delayMs: 0, attempts: 1, error: 'notFound' }, 'reject'],
	[{ state: 'awaiting', error: '' }, 'await'],
];

const actions = fc.array(
	fc.record({
		kind: fc.constantFrom(
			'enqueue',
			'enqueue',
			'due',
			'claim',
			'claim',
			'check',
			'end',
			'end',
			'release',
			'retry',
			'discard',
		),
		pick: fc.nat(59),
	}),
	{ minLength: 30, maxLength: 80 },
);

/** The columns that belong to a state are set in that state, and in no other. */
function assertColumns(row: SqlRow): void {
	const state = stateOf(row);
	assert.equal(row.worker !== null, holds(state, 'worker'), state);
	assert.equal(row.started_ms !== null, holds(state, 'slot'), state);
	assert.equal(row.check_ms !== null, state === 'awaiting' || state === 'checking', state);
	if (state !== 'behind')
		assert.equal(row.place !== null, state === 'due' || holds(state, 'slot'), state);
}

test('whatever the store does, each row follows a transition of the model', async () => {
	const seen = new Set<string>();
	const check = async (steps: readonly { kind: string; pick: number }[]): Promise<void> => {
		const store = new Store();
		const claimed: Job[] = [];
		const read = () => store.query(sql`select * from flotilla_jobs`);
		for (const { kind, pick } of steps) {
			const before = await read();
			const [job] =
				kind === 'end' || kind === 'release' ? claimed.splice(pick % claimed.length, 1) : [];
			const id = job?.id ?? String(before[pick % before.length]?.id);
			const [decision, outcome] = outcomes[pick % outcomes.length] as (typeof outcomes)[number];
			/** The events that the action may cause: for any job, and for the one that it names. */
			let events: readonly [any: readonly JobEvent[], own?: JobEvent] = [[]];
			if (kind === 'enqueue') {
				const due = pick % 2 === 0 ? 'now' : { afterMs: 150 };
				await store.enqueue(1, { orderingKey: ['a', 'a', undefined][pick % 3], due });
			} else if (kind === 'due') {
				store.nowMs += 100;
				await store.turn({ dueFromMs: 0 });
				events = [['fallDue']];
			} else if (kind === 'claim') {
				claimed.push(...(await store.claim(2, {}, { admitsDue: false })).jobs);
				events = [['claim', 'holdUp']];
			} else if (kind === 'check') {
				store.nowMs += 60;
				claimed.push(...(await store.turn({ checks: 2 })).awaiting);
				events = [['check']];
			} else if (kind === 'retry' || kind === 'discard') {
				await store.operate(kind, id);
				events = [['admit'], kind === 'retry' ? 'retry' : 'cancel'];
			} else if (job !== undefined) {
				const ending = { job, decision, progress: undefined, schedule: undefined };
				await store.turn(kind === 'end' ? { endings: [ending] } : { unstarted: [id] });
				events = [['admit'], kind === 'end' ? outcome : 'release'];
			}
			const after = await read();
			after.forEach(assertColumns);
			for (const row of before) {
				const [state, next] = [
					stateOf(row),
					after.find((one) => one.id === row.id)?.state ?? 'ended',
				];
				const own = row.id === id ? events[1] : undefined;
				const model = (event: JobEvent) => nextState(state, event, row.place !== null);
				if (row.id === job?.id) {
					const expected = model(own as JobEvent) as JobState | 'ended';
					const isCancelled = row.is_cancelled === 1 && expected !== 'ended';
					assert.equal(next, (isCancelled && nextState(expected, 'cancel')) || expected);
				} else {
					const allowed = [state, ...[...events[0], ...(own ? [own] : [])].map(model)];
					assert.ok(allowed.includes(next as JobState), `${kind}: ${state} became ${next}`);
				}
				seen.add(String(next));
			}
		}
	};
	await fc.assert(fc.asyncProperty(actions, check), { seed: 87, numRuns: 40 });
	assert.deepEqual(seen, new Set([...jobStates, 'ended']));
});

test('a migration names the state of each stored job, and the former statements fail after it', async () => {
	const store = new Store({
		'flotilla-0075-job-state-names': `
			insert into flotilla_leases values ('jobs'), ('jobs/1');
			insert into flotilla_jobs (id, service, operation, input, context, idempotency_key, priority, due_ms, error, sent_at_ms,
				version, state, ordering_key, attempts, place, started_ms, worker, check_ms)
			select column1, 'mailer', 'mailer@1/send', '', '{}', '', 1, 0, '', 0, 2, column2, column3, column4, column5, column6, column7, column8
			from (values
				('delayed', 'waiting', null, 0, null, null, null, null), ('delayed with a key', 'delayed', 'a', 0, null, null, null, null),
				('retrying', 'waiting', null, 1, null, null, null, null), ('retrying with a key', 'waiting', 'b', 0, null, null, null, null),
				('due', 'waiting', null, 1, 5, null, null, null), ('behind', 'behind', 'b', 0, 5, null, null, null),
				('running', 'waiting', null, 0, 5, 6, 'jobs/1', null), ('awaiting', 'waiting', null, 0, 5, 6, null, 7),
				('checking', 'waiting', null, 0, 5, 6, 'jobs/1', 7),
				('failed', 'parked', null, 9, null, null, null, null), ('rejected', 'refused', null, 1, null, null, null, null))`,
	});
	const rows = await store.query(sql`select * from flotilla_jobs`);
	assert.deepEqual(new Set(rows.map(stateOf)), new Set(jobStates));
	for (const row of rows) {
		assert.deepEqual([row.state, row.since_version], [String(row.id).split(' ')[0], 2]);
		assertColumns(row);
	}
	assert.partialDeepStrictEqual(
		await store.query(sql`select min(name) as name from flotilla_leases`),
		[{ name: 'jobs/1' }],
	);
	await assert.rejects(store.query(sql`select attempts from flotilla_jobs`), /attempts/);
	for (const change of [
		sql`state = 'waiting' where id = 'delayed'`,
		sql`worker = null where id = 'running'`,
	])
		await assert.rejects(store.query(sql`update flotilla_jobs set ${change}`), {
			code: 'FLOTILLA_DATABASE_CONSTRAINT',
		});
});
