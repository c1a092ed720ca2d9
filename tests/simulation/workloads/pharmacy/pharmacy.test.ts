// Schedules in a generated workload.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { namesOf } from '../../scenarios.ts';
import { Pharmacy } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

test('a workload runs a monthly schedule twice, so an invariant sees rows that it bills again', async () => {
	const name = 'no charge is billed twice';
	const namesWith = async (...edits: readonly Edit[]) => {
		const options = { seed: 1, faults: 'none', instances: 1 } as const;
		const replacements = edited(app, edits);
		const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
		const report = await simulate(app, { ...options, replacements }, async (world) => {
			world.always(name, 'pharmacy', 'select sum(total) from invoices having sum(total) > 5');
			await world.client(Pharmacy, { principal }).fill();
			await world.runWorkload({ calls: 1, exclude: ['pharmacy.fill'] });
		});
		return namesOf(report);
	};
	assert.deepEqual(await namesWith(), []);
	assert.deepEqual(await namesWith(['from charges where invoice_id is null', 'from charges']), [
		name,
	]);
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
