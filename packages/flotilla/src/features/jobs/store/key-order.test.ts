import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { Decision, Job } from '../model/job.ts';
import { Store } from './testing-store.ts';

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
	const rows = await store.rowsRead(() => store.claim());
	assert.ok(rows > 0 && rows < 20, `it looked at ${rows} rows`);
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
	await fc.assert(fc.property(actions, check), { numRuns: 150 });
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
