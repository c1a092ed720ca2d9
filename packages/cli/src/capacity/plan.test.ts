import assert from 'node:assert/strict';
import { test } from 'node:test';
import { APART, releaseOn } from '../deploy/testing-release.ts';
import { type Measurement, planCapacity, type Question } from './plan.ts';

const { groups } = releaseOn('postgres', APART);

/** `orders` uses these cores, and the others almost none. */
const measured = (rate: number, cores: number, transactions = 0): Measurement => ({
	rate,
	processes: groups.map(({ name, services }) => ({
		services,
		busy: 0,
		memoryMiB: 100,
		...(name === 'orders' ? { cores, transactions } : { cores: 0.001, transactions: 0 }),
	})),
});

const plan = (changes: Partial<Question>) =>
	planCapacity({
		rate: 800,
		groups,
		machines: 3,
		connections: 100,
		coreHour: 0.5,
		measurements: [measured(100, 0.25)],
		...changes,
	});

test('a rate gets processes with room to spare, a price, and the load after a machine has failed', () => {
	const {
		groups: [orders, users],
		costPerMonth,
		bottleneck,
	} = plan({});
	assert.deepEqual(orders, {
		name: 'orders',
		processes: 4,
		cpuMsPerRequest: 2.5,
		cores: 2,
		reservedCores: 4,
		memoryMiB: 400,
		busy: 0.5,
		busyAfterFailure: 1,
	});
	assert.equal(users?.busyAfterFailure, null);
	assert.equal(costPerMonth, (4 + 1 + 2 + 2) * 365);
	assert.deepEqual(bottleneck, { resource: 'cores', of: 'orders', rate: 1_600 });
});

test('the writer of SQLite gets no second process, and gives out', () => {
	const {
		groups: [orders],
		bottleneck,
	} = plan({ connections: undefined });
	assert.equal(orders?.busy, 2);
	assert.deepEqual(bottleneck, { resource: 'one SQLite writer', of: 'orders', rate: 400 });
});

test('slow transactions use up the connections of the server', () => {
	// 28 connections are idle, and each 100 requests a second keep 8 busy.
	const { bottleneck } = plan({ measurements: [measured(100, 0.25, 8)] });
	assert.deepEqual(bottleneck, { resource: 'database connections', of: 'the server', rate: 900 });
});

test('the cost follows the measurements between them, and stays proportional beyond', () => {
	const measurements = [measured(300, 0.5), measured(100, 0.25)];
	const cores = [50, 100, 200, 300, 600].map(
		(rate) => plan({ rate, measurements }).groups[0]?.cores,
	);
	assert.deepEqual(cores, [0.125, 0.25, 0.375, 0.5, 1]);
});
