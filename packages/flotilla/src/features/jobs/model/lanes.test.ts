import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { Priority } from '../../../context/context.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import type { Job } from './job.ts';
import { type ClaimRequest, Lanes, type Line } from './lanes.ts';

const limits = { jobConcurrency: 8, urgentJobReserve: 2 };
const options: Readonly<Record<string, LaneOptions>> = {
	single: { concurrency: 1 },
	paced: { perSecond: 1 },
};
const newLanes = (): Lanes => new Lanes((operation) => options[operation] ?? {}, limits);
const line = (operation: string, priority: Priority = 'background'): Line => ({
	operation,
	priority,
});

/** Claims from endless lines. Returns how many jobs each has got. */
function claim(lanes: Lanes, ...opened: readonly Line[]): string {
	for (const one of opened) lanes.open(one, 0);
	const requests = lanes.plan(0);
	for (const request of requests)
		lanes.settle(request, { jobs: Array<Job>(request.count), rest: request.from }, 0);
	return requests.map(({ operation, count }) => `${operation} ${count}`).join();
}

test('two commands take all slots, but urgent jobs have a reserve, and any other command may start one job', () => {
	const lanes = newLanes();
	assert.equal(claim(lanes, line('video'), line('report')), 'video 4,report 4');
	assert.equal(claim(lanes, line('video', 'normal')), 'video 2');
	assert.equal(claim(lanes, line('tick')), 'tick 1');
	assert.equal(lanes.waitMs(0), Infinity);
});

test('a free slot goes to the lane that has the fewest', () => {
	const lanes = newLanes();
	claim(lanes, line('video'), line('report'), line('mail'));
	lanes.free(line('video'));
	lanes.free(line('report'));
	assert.equal(claim(lanes), 'mail 1');
});

test('a job starts without a claim only in an open lane without limits, and passes nobody', () => {
	const lanes = newLanes();
	lanes.setPaused(['paused']);
	lanes.open(line('busy'), 0);
	const lines = [
		line('mail'),
		line('single'),
		line('paced'),
		line('paused'),
		line('busy'),
		line('busy', 'normal'),
	];
	assert.deepEqual(
		lines.map((one) => lanes.roomWithoutClaim(one)),
		[4, 0, 0, 0, 0, 4],
	);
});

test('a job that is announced during a claim is not forgotten, even before the position of the claim', () => {
	const lanes = newLanes();
	for (const rest of [undefined, { place: 9, entry: 1 }]) {
		lanes.open(line('mail'), 7);
		const [request] = lanes.plan(0) as [ClaimRequest];
		lanes.open(line('mail'), 5);
		lanes.settle(request, { jobs: [], rest }, 0);
		assert.equal(lanes.headOf(line('mail')), 5);
	}
});

test('whatever comes and ends, the slots hold, and no lane with jobs stalls', async () => {
	const lines = fc.record({
		operation: fc.constantFrom('a', 'b', 'c', 'single'),
		priority: fc.constantFrom<Priority>('normal', 'background'),
	});
	await fc.assert(
		fc.property(fc.array(fc.oneof(lines, fc.nat(20)), { maxLength: 100, size: 'max' }), (steps) => {
			const lanes = newLanes();
			const running: Line[] = [];
			const opened = new Set<string>();
			for (const step of steps) {
				if (typeof step === 'number')
					for (const ended of running.splice(step, 1)) lanes.free(ended);
				else {
					lanes.open(step, 0);
					opened.add(step.operation);
				}
				for (const request of lanes.plan(0)) {
					running.push(...Array<Line>(request.count).fill(request));
					lanes.settle(request, { jobs: Array<Job>(request.count), rest: request.from }, 0);
				}
				assert.deepEqual(new Set(running.map(({ operation }) => operation)), opened);
				assert.ok(
					running.length <
						limits.jobConcurrency + limits.urgentJobReserve + Math.max(1, opened.size),
				);
				assert.equal(lanes.waitMs(0), Infinity);
			}
		}),
	);
});
