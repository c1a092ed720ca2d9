// Bugs that a blind trial had missed, and correct code of which it was warned.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from './edited.ts';
import { type Calls, namesOf } from './passes/runs.ts';
import { Pharmacy } from './pharmacy/contracts.ts';

const app = import.meta.resolve('./pharmacy/app.ts');

/** It only greets, so that the fills of the scenario are left to their timers. */
const workload = { calls: 1, exclude: ['pharmacy.fill', 'pharmacy.cancel', 'pharmacy.revoke'] };

/** The workload after the calls runs the timers and the schedule. */
async function namesAfter(calls: Calls, ...edits: readonly Edit[]): Promise<readonly string[]> {
	const options = {
		seed: 1,
		faults: 'none',
		instances: 1,
		replacements: edited(app, edits),
	} as const;
	const report = await simulate(app, options, async (world) => {
		await world.runWorkload(workload);
		await calls(world);
		await world.runWorkload(workload);
	});
	return namesOf(report);
}

function clientOf(world: World) {
	return world.client(Pharmacy, {
		principal: { subject: 'ada', issuer: 'test', scopes: ['user'] },
	});
}

test('an expiry that gives back a counter must also release the reservation', async () => {
	const bothEndings: Calls = async (world) => {
		await clientOf(world).fill();
		await clientOf(world).cancel(await clientOf(world).fill());
	};
	assert.deepEqual(await namesAfter(bothEndings), []);
	assert.deepEqual(await namesAfter(bothEndings, ['t.emit.expired({ id })', 'return']), [
		'suspected missing release in pharmacy@1/expire',
	]);
	const lapsing: readonly Edit[] = [
		['t.emit.expired({ id })', 'return'],
		['(fill_id text primary key,', '(fill_id text primary key, until_ms bigint not null,'],
		[", 'held')", `, \${Date.now() + 86_400_000}, 'held')`],
	];
	assert.deepEqual(await namesAfter(bothEndings, ...lapsing), []);
});

test('a job may give back to a revoked row what its trace has taken, but must not take more', async () => {
	const revoking: Calls = async (world) => {
		await clientOf(world).fill();
		await clientOf(world).revoke();
	};
	assert.deepEqual(await namesAfter(revoking), []);
	assert.deepEqual(await namesAfter(revoking, ['refills + 1', 'refills - 1']), [
		'suspected race in pharmacy@1/expire',
	]);
});

test('a monthly schedule runs twice, and must not sum the rows that it has marked', async () => {
	const filling: Calls = (world) => clientOf(world).fill();
	const everything: Edit = ['from charges where invoice_id is null', 'from charges'];
	assert.deepEqual(await namesAfter(filling, everything), [
		'pharmacy@1/bill sums rows that it has already processed',
	]);
	assert.deepEqual(await namesAfter(filling, everything, ['total', 'balance']), []);
	const lessEarlier: Edit = [
		'await t.run`insert into invoices values',
		'const billed = await t.one(Sum)`select coalesce(sum(total), 0) as total from invoices`; total -= billed.total; await t.run`insert into invoices values',
	];
	assert.deepEqual(
		await namesAfter(filling, everything, lessEarlier, ['const { total }', 'let { total }']),
		[],
	);
});

test('a monthly schedule does not run twice in one month', async () => {
	const byMonth: Edit = [
		'bill: (_, { commandId: id })',
		'bill: (_, __, id = new Date().toISOString().slice(0, 7))',
	];
	const options = { seed: 1, faults: 'none', instances: 1 } as const;
	const replacements = edited(app, [byMonth, ['0 2 1 * *', '0 2 25 * *']]);
	const report = await simulate(app, { ...options, replacements }, (world) =>
		world.runWorkload({ calls: 1, exclude: ['pharmacy.fill'] }),
	);
	assert.deepEqual(namesOf(report), []);
});
