// An app with a long history of migrations, whose start takes many round trips.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { edited } from '../../edited.ts';

const app = import.meta.resolve('./app.ts');

test('a start that only faults delay is no finding, and the faults return for the scenario', async () => {
	const settleMs = 2_000;
	const faults = ['network.delay', 'network.loss'] as const;
	let faultsAfterLateStart = 0;
	for (const seed of [2, 3, 5, 7]) {
		let startedMs = 0;
		const report = await simulate(app, { seed, faults, settleMs }, async (world) => {
			startedMs = world.nowMs();
			await world.runWorkload({ calls: 20 });
		});
		assert.equal(report.hasFailedToStart, false, `seed ${seed}`);
		if (startedMs <= settleMs) continue;
		faultsAfterLateStart += report.faults.filter(({ atMs }) => atMs > startedMs).length;
	}
	assert.ok(faultsAfterLateStart > 0);
});

test('a migration takes two round trips to PostgreSQL', async () => {
	const requestsFor = async (migrations: number): Promise<number> => {
		const replacements = edited(app, [
			['MIGRATIONS = 600', `MIGRATIONS = ${migrations}`],
			['{ migrations }', `{ migrations, database: { dialect: 'postgres' } }`],
		]);
		const options = { seed: 1, instances: 1, faults: 'none', entries: 10_000 } as const;
		const { entries } = await simulate(app, { ...options, replacements }, async () => {});
		const requests = entries
			.filter(({ kind, text }) => kind === 'message' && text.includes('→ db-archive'))
			.map(({ text }) => text);
		return requests.findIndex((text) => text.includes('insert into flotilla_migrations'));
	};
	assert.equal((await requestsFor(11)) - (await requestsFor(1)), 20);
});

test('the error of an unclosed quote is about the migration, not the SQL around it', async () => {
	const replacements = edited(app, [
		['create table shelf_', 'create table "shelf_'],
		['{ migrations }', `{ migrations, database: { dialect: 'postgres' } }`],
	]);
	const options = { seed: 1, instances: 1, faults: 'none', replacements } as const;
	const { failures } = await simulate(app, options, async () => {});
	assert.match(failures[0]?.message ?? '', /unterminated quoted identifier at or near ""shelf_0/);
});
