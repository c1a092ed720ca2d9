// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Warnings and stories in an app with a projection that counts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';
import { Leases } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

function clientOf(world: World, subject: string) {
	return world.client(Leases, { principal: { subject, issuer: 'test', scopes: ['user'] } });
}

function run(calls: (world: World) => Promise<void>, edits: readonly Edit[] = []): Promise<Report> {
	const options = { ...quiet, warnings: true, entries: 1, replacements: edited(app, edits) };
	return simulate(app, options, async (world) => {
		await clientOf(world, 'ada').start({ id: 'l-1', label: 'ada' });
		await world.sleep(2_000);
		await calls(world);
		await world.sleep(5_000);
	});
}

async function terminateTwice(world: World): Promise<void> {
	for (const _ of [1, 2]) await clientOf(world, 'ada').terminate({ id: 'l-1' });
}

const withoutState: Edit = ["where id = ${id} and state = 'running'", 'where id = ${id}'];

test('a repeated change gets a warning if a projection subtracts for it again', async () => {
	assert.deepEqual(namesOf(await run(terminateTwice)), []);
	const report = await run(terminateTwice, [withoutState]);
	assert.deepEqual(namesOf(report), ['leases@1/terminate counts the same change twice']);
	assert.match(report.warnings[0]?.message ?? '', /counted again .*count = count - 1/);
	assert.match(JSON.stringify(report.stories), /the projection usage on leases@1\/ended/);
});

test('it gets none from a projection that only counts events', async () => {
	const counting: Edit = ['count = count - 1', 'count = count + 1'];
	assert.deepEqual(namesOf(await run(terminateTwice, [withoutState, counting])), []);
});

test('it gets none from a projection that adds what it subtracts, and also counts events', async () => {
	const edits: readonly Edit[] = [
		withoutState,
		[
			'tables: { totals:',
			"tables: { days: { columns: 'id text primary key, total bigint' }, totals:",
		],
		[
			"t.run`update ${tables.totals} set count = count - 1 where id = 'all'`",
			`Promise.all([
				t.run\`update \${tables.totals} set count = count - 1 where id = 'all'\`,
				t.run\`update \${tables.totals} set count = count + 1 where id = 'all'\`,
				t.run\`insert into \${tables.days} as day values ('one', 1) on conflict (id) do update set total = day.total + 1\`,
			])`,
		],
	];
	assert.deepEqual(namesOf(await run(terminateTwice, edits)), []);
});
