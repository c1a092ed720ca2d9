// A finding of a generated workload must shrink to the calls and the faults that it needs, and keep testing them.
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
	type Finding,
	findingPage,
	findingText,
	investigateSeed,
	readRegression,
	replayOptionsOf,
	runSeed,
	type SeedOptions,
	type Simulation,
	saveRegression,
	simulation,
	type World,
} from '@flotilla/simulator';
import { edited } from '../edited.ts';
import { Lots } from './auction/app.ts';

const app = import.meta.resolve('./auction/app.ts');
const BUGS = ['lots.buy', 'lots.promote', 'lots.extend'];

function withBug(operation: string): Simulation {
	const exclude = BUGS.filter((one) => one !== operation);
	return simulation(operation, app, {}, (world) => world.runWorkload({ exclude, calls: 45 }));
}

/** Shrinks the first seed in which a handler crashes. */
async function find(subject: Simulation, more: Partial<SeedOptions> = {}): Promise<Finding> {
	for (let seed = 1; seed <= 10; seed++) {
		const options = { ...more, seed };
		const report = await runSeed(subject, options);
		if (report.failures[0]?.kind === 'crash') return investigateSeed(subject, options, report);
	}
	return assert.fail('No handler has crashed.');
}

const fixed = () => edited(app, [["new RangeError('unexpected state')", 'errors.notOpen({})']]);

/** Leaves out the registrations, of which each caller has one. */
function operationsOf({ calls }: Finding): readonly string[] | undefined {
	return calls
		?.map(({ operation }) => operation.replace('lots.', ''))
		.filter((name) => name !== 'register');
}

test('a race takes two rivals, the call that made their id, and no fault', async () => {
	const finding = await find(withBug('lots.buy'));
	assert.deepEqual(operationsOf(finding), ['offer', 'buy', 'buy']);
	assert.deepEqual(finding.faults, []);
	assert.deepEqual(finding.calls?.find(({ rivalOf }) => rivalOf)?.rivalOf?.tables, ['lots']);
	assert.match(
		findingText('buy', finding),
		/calls reproduce it:\n.*lots\.buy {"lotId":1} by .*no fault at all/s,
	);
	assert.match(findingPage('buy', finding), /<code>lots\.offer by /);
	// Other seeds have other latencies, as a later version of the app would.
	for (const seed of [11, 12, 13]) {
		const { failures } = await runSeed(withBug('lots.buy'), {
			seed,
			only: [],
			calls: finding.calls ?? [],
		});
		assert.equal(failures[0]?.name, finding.failure.name, `seed ${seed}`);
	}
});

test('a bug behind a retry keeps the one fault that causes the retry', async () => {
	const finding = await find(withBug('lots.promote'));
	assert.deepEqual(
		operationsOf(finding)?.filter((name) => name !== 'offer'),
		['promote'],
	);
	assert.equal(finding.faults.length, 1);
	assert.match(finding.faults[0]?.text ?? '', /waits for fees@1\/charge, which has committed/);
});

test('calls take their ids from the setup of the scenario, also after that has grown', async () => {
	const withSetup = (first?: (world: World) => Promise<unknown>) =>
		simulation('setup', app, {}, async (world) => {
			await first?.(world);
			const { id } = await world.retry(() => world.client(Lots).register());
			const principals = [{ subject: id, issuer: 'test', scopes: ['user'] }];
			const exclude = ['lots.register', 'lots.buy', 'lots.promote'];
			await world.runWorkload({ exclude, principals, calls: 30 });
		});
	const { calls = [], failure } = await find(withSetup());
	const grown = withSetup((world) => world.client(Lots).expire({ lotId: 9 }));
	// The call must follow a job that has just become due, whenever a seed's poll notices that.
	for (let seed = 70; seed < 82; seed++) {
		const { failures } = await runSeed(grown, { seed, only: [], calls });
		assert.equal(failures[0]?.name, failure.name, `seed ${seed}`);
	}
});

const needingTheGenerator: Readonly<Record<string, (world: World) => unknown>> = {
	'expects many calls': (world) => assert.ok(world.rows('lots')`select * from lots`.length > 2),
	'has a second workload': (world) => world.runWorkload({ exclude: BUGS, calls: 3 }),
};

for (const [name, rest] of Object.entries(needingTheGenerator)) {
	test(`the finding of a scenario that ${name} passes after the fix`, async () => {
		const subject = simulation(name, app, { faults: 'none' }, async (world) => {
			await withBug('lots.extend').scenario(world);
			await rest(world);
		});
		const { seed, calls } = await find(subject);
		const replay = { seed, ...(calls && { calls }), replacements: fixed() };
		assert.deepEqual((await runSeed(subject, replay)).failures, []);
	});
}

test('a saved finding', async (t) => {
	const subject = withBug('lots.extend');
	const finding = await find(subject);
	using directory = mkdtempDisposableSync(join(tmpdir(), 'regressions-'));
	const saved = replayOptionsOf(readRegression(saveRegression(directory.path, 'extend', finding)));

	await t.test('repeats the run of its story, with the time that has passed', async () => {
		assert.deepEqual(operationsOf(finding), ['offer', 'extend']);
		assert.equal((await runSeed(subject, saved)).traceHash, finding.report.traceHash);
	});

	await t.test('still finds its bug when the app makes other ids', async () => {
		const replacements = edited(app, [
			['create table sales', "insert into lots values (500, 'sold'); create table sales"],
		]);
		const { failures } = await runSeed(subject, { ...saved, seed: 77, replacements });
		assert.equal(failures[0]?.name, finding.failure.name);
	});

	await t.test('reaches the fix', async () => {
		const replacements = fixed();
		const { failures, coverage } = await runSeed(subject, { ...saved, replacements });
		assert.deepEqual(failures, []);
		assert.equal(coverage.find(({ name }) => name === 'lots@1/extend:notOpen')?.count, 1);
	});

	await t.test('fails, instead of testing nothing, when its contract has changed', async () => {
		const changes = [
			{ replacements: edited(app, [['extend', 'renew']]) },
			{ replacements: edited(app, [['lotId', 'itemId']]) },
			{ replacements: edited(app, [["'user'", "'bidder'"]]) },
			{ replacements: edited(app, [['output: Lot,', 'output: z.object({}),']]) },
			{ calls: saved.calls?.slice(-1) ?? [] },
		];
		for (const change of changes) {
			const { failures } = await runSeed(subject, { ...saved, ...change });
			assert.match(failures[0]?.message ?? '', /saved call of 'lots\.\w+' no longer fits/);
		}
	});
});

test('calls of another shape are rejected', async () => {
	const call = { id: 1, operation: 'lots.register', idempotencyKey: 'a', startMs: 0 };
	const unlinked = { ...call, afterHandlers: [{ handler: 'lots@1/expire', call: 1 }] };
	const preempting = { ...call, preempts: { before: 'write', number: 0, until: 'end' } };
	for (const calls of [30, [preempting], [null], [{ id: 1, operation: 'lots.buy' }], [unlinked]]) {
		await assert.rejects(
			runSeed(withBug('lots.buy'), { seed: 1, calls: calls as never }),
			/'calls' is not a list/,
		);
	}
});

test('a saved call that came after a job still does in a version with a longer delay', async () => {
	const subject = withBug('lots.extend');
	const { seed, calls = [], failure } = await find(subject);
	const replacements = edited(app, [
		['3_600_000', '30 * 86_400_000'],
		['version: 1', 'version: 2'],
	]);
	const { failures } = await runSeed(subject, { seed, only: [], calls, replacements });
	assert.equal(failures[0]?.name, failure.name.replace('@1', '@2'));
});

test('a saved race with a job survives a further read, and a longer delay', async (t) => {
	const source = readFileSync(new URL(app), 'utf8');
	const racy = source.replace(
		/expire: \(\{ lotId \}\) =>.*?\}\),/s,
		`expire: async ({ lotId }) => {
				/* first */
				const lot = await read((t) => t.first(Row)\`select * from lots where id = \${lotId}\`);
				if (lot?.state === 'open')
					await tx(async (t) => void (await t.run\`update lots set state = 'expired' where id = \${lotId}\`));
			},`,
	);
	const subject = simulation('job', app, { faults: 'none' }, async (world) => {
		world.always(
			'no sold lot expires',
			'lots',
			"select id from lots join sales on lot_id = id where state = 'expired'",
		);
		await world.runWorkload({ exclude: ['lots.promote', 'lots.extend'] });
	});
	const principal = { subject: '', issuer: 'test', scopes: ['user'] };
	const asUser = { to: ['principal', 'subject'], call: 1, from: ['id'] };
	const ofLot = { to: ['input', 'lotId'], call: 2, from: ['lotId'] };
	const calls = [
		{ id: 1, operation: 'lots.register', idempotencyKey: 'a', startMs: 300, endMs: 310 },
		{
			id: 2,
			operation: 'lots.offer',
			idempotencyKey: 'b',
			startMs: 400,
			endMs: 410,
			principal,
			links: [asUser],
		},
		{
			id: 3,
			operation: 'lots.buy',
			input: { lotId: 1 },
			idempotencyKey: 'c',
			startMs: 2_000,
			skippedMs: 3_600_000,
			principal,
			links: [asUser, ofLot],
			rivalOf: { handler: 'lots@1/expire', atMs: 2_000, call: 2, tables: ['lots'] },
		},
	];
	const changes = {
		'no change': racy,
		'a further read': racy.replace(
			'/* first */',
			'await read((t) => t.all(z.object({}))`select 1 from users`);',
		),
		'a longer delay': racy.replace('3_600_000', '9_000_000'),
	};
	for (const [name, changed] of Object.entries(changes)) {
		await t.test(name, async () => {
			const replacements = new Map([[app, changed]]);
			const { failures } = await runSeed(subject, { seed: 1, only: [], calls, replacements });
			assert.equal(failures[0]?.name, 'no sold lot expires');
		});
	}
});
