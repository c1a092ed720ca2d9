// Runs that start from a backup.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type Scenario, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { Mails, Orders } from '../../upgrades/released/bakery.ts';
import { type Edit, edited } from '../edited.ts';
import { namesOf } from '../scenarios.ts';
import { DAY_MS } from './loans/services.ts';
import { backUpLibrary, encryptionKey } from './loans/snapshot.ts';

const app = import.meta.resolve('./loans/app.ts');
const next = import.meta.resolve('./loans/next.ts');
const services = import.meta.resolve('./loans/services.ts');
const bakery = import.meta.resolve('../../upgrades/released/bakery-app.ts');

const directory = mkdtempSync(join(tmpdir(), 'flotilla-snapshots-'));
after(() => rmSync(directory, { recursive: true }));
const from = await backUpLibrary(directory);
const bytes = readFileSync(from);
const [head = '', ...records] = gunzipSync(bytes).toString().split('\n');
const takenAtMs = Date.parse(JSON.parse(head).takenAt);

function run(scenario: Scenario, more: Partial<SimulateOptions> = {}) {
	return simulate(app, { seed: 1, faults: 'none', from, encryptionKey, ...more }, scenario);
}

const workload: Scenario = (world) => world.runWorkload({ calls: 30 });
const changing = (edit: Edit) => ({ replacements: edited(services, [edit]) });

const places: Readonly<Record<string, Partial<SimulateOptions>>> = {
	'database servers': {},
	'one process': { instances: 'one process' },
	'services that declare PostgreSQL': changing(['false, dialect,', "false, dialect = 'postgres',"]),
};

for (const [place, options] of Object.entries(places)) {
	test(`a run on ${place} starts at the time of the snapshot, and does its waiting work once`, async () => {
		const scenario = async (world: World): Promise<void> => {
			const done = () =>
				world.rows('loans')`select text from done order by 1`.map(({ text }) => text);
			assert.ok(Math.abs(Date.now() - takenAtMs) < 10_000);
			assert.equal(world.rows('loans')`select id from loans`.length, 303);
			await world.sleep(3_000);
			assert.deepEqual(done(), []);
			world.skipTime(2 * DAY_MS);
			world.eventually('each tenant has its job, its saga and its event', () => {
				assert.deepEqual(done(), [
					'collected in shelbyville',
					'collected in springfield',
					'reminded in shelbyville',
					'reminded in springfield',
				]);
				assert.equal(world.rows('letters')`select * from letters`.length, 2);
			});
		};
		const [first, second] = [await run(scenario, options), await run(scenario, options)];
		assert.deepEqual(first.failures, []);
		// Only the first run has restored the file.
		assert.equal(second.traceHash, first.traceHash);
		assert.deepEqual(readFileSync(from), bytes);
	});
}

test('a correct app passes, although its snapshot has failed jobs and a subscriber of another app', async () => {
	const hasReader = (world: World) =>
		world.rows('loans')`select 1 from flotilla_readers where reader = 'accounts'`.length === 1;
	const report = await run(async (world) => {
		assert.ok(hasReader(world));
		await workload(world);
	});
	assert.deepEqual(namesOf(report), []);
});

test('a waiting job that this version no longer accepts fails the run', async () => {
	const contracts = import.meta.resolve('./loans/contracts.ts');
	const stricter: Edit = [
		'remind: { input: Loan }',
		'remind: { input: Loan.extend({ days: z.int() }) }',
	];
	const replacements = new Map([
		...edited(contracts, [stricter]),
		...edited(services, [['remind({ loanId }', 'remind({ loanId, days: 1 }']]),
	]);
	const { failures } = await run(workload, { replacements, settleMs: 10_000 });
	assert.match(failures[0]?.message ?? '', /loans@1\/remind/);
});

test('a workload calls as the owner of a rare old row, in its tenant', async () => {
	const needsNote = changing([
		'await t.run`update loans',
		'loan.note.length; await t.run`update loans',
	]);
	// The ids of the snapshot are random. Nearly every seed finds the row.
	let report = await run(workload, needsNote);
	for (let seed = 2; seed <= 20 && report.failures.length === 0; seed++)
		report = await run(workload, { ...needsNote, seed });
	assert.deepEqual(namesOf(report), ['loans@1/renew threw TypeError']);
	const empty = await simulate(app, { seed: 1, faults: 'none', ...needsNote }, workload);
	assert.deepEqual(namesOf(empty), []);
});

test('a rollout updates the old version on the data, and finds a migration that the data rejects', async () => {
	const options = { rollout: { old: app, new: next }, forMs: 2_000 };
	const updated = await run(async (world) => {
		await workload(world);
		world.eventually('migrated', () => world.rows('loans')`select due_ms from loans`.length > 303);
	}, options);
	assert.deepEqual(namesOf(updated), []);
	assert.ok(Number(updated.rolloutCalls) > 0);
	const strict: Edit = ['due_ms bigint', 'due_ms bigint check (note is not null)'];
	const { failures } = await run((world) => world.sleep(3_000), {
		...options,
		replacements: edited(next, [strict]),
	});
	assert.match(failures[0]?.message ?? '', /'0001'.*check/is);
	assert.ok(Number(failures[0]?.atMs) < 10_000);
});

for (const [source, engine] of [
	['sqlite', 'sqlite'],
	['postgres', 'sqlite'],
	['postgres', 'postgres'],
] as const) {
	test(`a snapshot that 29348c29 has taken of ${source} runs on ${engine}`, async () => {
		const options = {
			seed: 1,
			engine,
			faults: 'none',
			from: import.meta.resolve(`../../upgrades/released/29348c29-${source}.snapshot`),
		} as const;
		const { failures } = await simulate(bakery, options, async (world) => {
			const orders = world.client(Orders);
			assert.equal(await orders.place({ cake: 'apple' }, { idempotencyKey: 'first' }), 1);
			const ordered = { cakes: ['apple', 'plum'], pieces: 1, likes: 1 };
			assert.deepEqual(await orders.ordered({ cake: 'apple' }), ordered);
			world.skipTime(60_000);
			const texts = ['confirmed', 'in the oven', 'invoice', 'ready'];
			const mails = ordered.cakes.flatMap((cake) => texts.map((text) => `${cake}: ${text}`));
			world.eventually('all are sent', async () =>
				assert.deepEqual(await world.client(Mails).list(), mails),
			);
		});
		assert.deepEqual(failures, []);
	});
}

test('a correct app passes a workload under faults from a snapshot', async () => {
	const from = import.meta.resolve('../../upgrades/released/29348c29-sqlite.snapshot');
	for (const seed of [1, 2])
		assert.deepEqual(namesOf(await simulate(bakery, { seed, from }, workload)), []);
});

test('a snapshot that cannot be used is rejected with the reason', async () => {
	const written = (name: string, content: Uint8Array | string): string => {
		writeFileSync(join(directory, name), content);
		return join(directory, name);
	};
	const withHead = (name: string, text: string) =>
		written(name, gzipSync([text, ...records].join('\n')));
	const huge = written('huge', bytes);
	truncateSync(huge, 20_000_001);
	const rejections: readonly (readonly [Partial<SimulateOptions>, RegExp])[] = [
		[{ from: join(directory, 'none') }, /cannot be read: there is no such file/],
		[{ from: written('text', 'no snapshot') }, /is damaged or truncated, or is no snapshot/],
		[{ from: written('cut', bytes.subarray(0, -100)) }, /is damaged or truncated/],
		[{ from: withHead('edited', head.replace('"lockedMs":0', '"lockedMs":1')) }, /is damaged/],
		// Its checksum is wrong too, so only its head has been read.
		[
			{ from: withHead('long', head.replace('"rows":303', '"rows":100001')) },
			/has 100\d+ rows, but .* at most 100000/,
		],
		[{ from: huge }, /has 20000001 bytes, but .* at most 20000000/],
		[
			changing(["app('library'", "app('archive'"]),
			/belongs to the app 'library', not to 'archive'/,
		],
		[
			changing(['create table done', 'create table  done']),
			/migration '0000' of 'loans', which the app lacks or has edited/,
		],
		[{ replicated: true }, /'replicated' databases cannot start 'from' a snapshot/],
	];
	for (const [options, message] of rejections)
		await assert.rejects(run(workload, options), { name: 'TypeError', message });
});
