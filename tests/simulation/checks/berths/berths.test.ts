// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { Berths } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const contracts = import.meta.resolve('./contracts.ts');

function run(
	calls: Calls,
	edits: readonly Edit[] = [],
	more: Partial<SimulateOptions> = {},
): Promise<Report> {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits), ...more };
	return simulate(app, options, async (world) => {
		await calls(world);
		await world.sleep(3_000);
	});
}

function clientOf(world: World) {
	return world.client(Berths, { principal: { subject: 'ada', issuer: 'test', scopes: ['user'] } });
}

/** One stay takes place and ends, and another one is not paid. */
function staying(command: 'book' | 'request'): Calls {
	return async (world) => {
		const client = clientOf(world);
		await client[command]({ berthId: 'b-1', isPaid: true });
		await client.leave({ berthId: 'b-1' });
		await client.try[command]({ berthId: 'b-2', isPaid: false });
	};
}

const noRelease: Edit = ['isHeld && !isPaid)', 'false)'];
/** A job frees each berth a month after its reservation. */
const withInspection: Edit = [
	'(t) => hold(t, berthId, id));',
	'(t) => { t.enqueue.self.inspect({ berthId }, { delayMs: 2_592_000_000 }); return hold(t, berthId, id); });',
];

test('a random id that a step has returned is no problem, unless a later step takes it from a variable', async () => {
	const random: Edit = ['const stayId = commandId;', 'const stayId = crypto.randomUUID();'];
	const fromVariable: Edit = ["end(t, stay.id, 'booked')", "end(t, stayId, 'booked')"];
	// The saga resumes after its sleep.
	const sleeping: Edit = ["s.sleep('payment', 1_000)", "s.sleep('payment', 6_000)"];
	assert.deepEqual(namesOf(await run(staying('book'), [random, sleeping])), []);
	const names = namesOf(await run(staying('book'), [random, sleeping, fromVariable]));
	assert.ok(names.includes('berths@1/book draws an id outside of a step'), names.join());
});

describe('whenIdle', () => {
	const name = 'only stays hold berths';
	const leaks = (world: World) => world.rows('berths')`
		select berth_id from berths join stays on stay_id = id where stays.status = 'failed'`;
	const checking =
		(method: 'whenIdle' | 'eventually'): Calls =>
		(world) => {
			world[method](name, () => leaks(world));
			return world.runWorkload({ calls: 30, exclude: ['berths.book', 'berths.leave'] });
		};

	test('finds a leak before a timer cleans it up, which `eventually` cannot', async () => {
		const bug = [noRelease, withInspection];
		assert.deepEqual(namesOf(await run(checking('eventually'), bug)), []);
		const { failures } = await run(checking('whenIdle'), bug, { entries: 1 });
		assert.deepEqual(
			failures.map((failure) => `${failure.kind}: ${failure.name}`),
			[`eventually: ${name}`],
		);
		assert.match(failures[0]?.message ?? '', /berth_id: 'b-\d'/);
	});

	test('holds for the correct app, also with faults', async () => {
		for (const seed of [1, 2, 3]) {
			const options = { seed, faults: 'all', instances: 2 } as const;
			assert.deepEqual((await run(checking('whenIdle'), [], options)).failures, []);
		}
	});

	test('waits for a condition that is late, however long the faults last', async () => {
		const calls: Calls = (world) => {
			world.whenIdle('it is late', () => world.nowMs() > 20_000);
			return world.runWorkload({ calls: 3 });
		};
		assert.deepEqual(namesOf(await run(calls, [], { forMs: 18_000, settleMs: 5_000 })), []);
	});

	test('is checked at the end of a scenario without a workload', async () => {
		const calls: Calls = async (world) => {
			world.whenIdle(name, () => leaks(world));
			await staying('request')(world);
		};
		const report = await run(calls, [noRelease, withInspection], { settleMs: 5_000 });
		assert.deepEqual(namesOf(report), [name]);
	});
});

test('the story of an invalid row in a list has the writer of that row', async () => {
	const calls: Calls = async (world) => {
		const client = clientOf(world);
		await client.charge({ berthId: 'b-2', amount: 7 });
		for (let count = 0; count < 20; count++)
			await client.charge({ berthId: count % 2 ? 'b-1' : 'b-3', amount: 0 });
		await client.list();
	};
	const besideOther: Edit = [
		't.all(Berth)`select * from berths order by berth_id`',
		'Promise.all([t.all(Berth)`select * from berths order by berth_id`, t.all(Id)`select berth_id as id from berths order by berth_id desc limit 2 offset 1`])',
	];
	const { stories } = await run(calls, [besideOther], { entries: 1 });
	const writes = Object.values(stories)
		.flat()
		.filter(({ text }) => text.startsWith('update berths'));
	assert.deepEqual(
		writes.map(({ text }) => text),
		['update berths set deposit = deposit - 7 where berth_id = "b-2"'],
	);
});

describe('a crash in the second run of an `idempotent` command', () => {
	const insert = 't.run`insert into bans values (${boatId})`';

	async function messageAfter(keys: readonly string[], statement = insert): Promise<string> {
		const replacements = new Map([
			...edited(app, [
				['tx((t) => t.emit.banned({ boatId }))', `tx(async (t) => void (await (${statement})))`],
			]),
			...edited(contracts, [
				['ban: { input: ByBoat }', 'ban: { input: ByBoat, idempotent: true }'],
			]),
		]);
		const calls: Calls = async (world) => {
			for (const idempotencyKey of keys)
				await clientOf(world).ban({ boatId: 'boat-1' }, { idempotencyKey });
		};
		const [failure] = (await run(calls, [], { replacements })).failures;
		assert.match(failure?.name ?? '', /_CONSTRAINT$/);
		return failure?.message ?? '';
	}

	test('names that option', async () => {
		assert.match(await messageAfter(['a', 'a']), /same key.*declared .*contracts\.ts:\d+ +ban: /s);
		assert.doesNotMatch(await messageAfter(['a', 'b']), /idempotent/);
	});

	test('does not name it if the first run has written nothing', async () => {
		const readsFirst = `globalThis.hasRun ? ${insert} : (globalThis.hasRun = t.all(Id)\`select id from bans\`)`;
		assert.doesNotMatch(await messageAfter(['a', 'b', 'a'], readsFirst), /idempotent/);
	});
});

test('a `start` that never returns is named', async () => {
	const hanging: Edit = ['\tqueries: {', '\tstart: () => new Promise(() => {}),\n\tqueries: {'];
	const { failures } = await run(async () => {}, [hanging], { settleMs: 2_000 });
	assert.match(failures[0]?.message ?? '', /berths-1 did not start.*`start` of berths/s);
	assert.match(failures[0]?.message ?? '', /defined +\S+app\.ts:\d+ .*service\(Berths/);
	assert.match(failures[0]?.place ?? '', /berths\/app\.ts:\d+$/);
});

test('a `start` that was pending in a dead process is not blamed for a later failure', async () => {
	const hooks = `...(Date.now() - Date.UTC(2026, 0) > 2_000 && JSON.parse('broken')),
		start: () => Date.now() - Date.UTC(2026, 0) > 1_000 && new Promise(() => {}),`;
	const restarts: Calls = async (world) => {
		for (let count = 0; count < 2; count++) {
			await world.sleep(1_000);
			world.faults.crash('berths-1');
			world.faults.restart('berths-1');
		}
	};
	const edit: Edit = ['\tqueries: {', `${hooks} queries: {`];
	const { failures } = await run(restarts, [edit], { settleMs: 2_000 });
	assert.match(failures[0]?.message ?? '', /berths-1 .*broken.* did not start/);
	assert.doesNotMatch(failures[0]?.message ?? '', /has not returned/);
});

test('a `start` that fails again and again is not taken for one that never returns', async () => {
	const hook = `start: () => new Promise((_, reject) => setTimeout(reject, 2_000, new Error('no luck'))),`;
	const options = { settleMs: 7_000, expectedErrors: ['no luck'] };
	const { failures } = await run(async () => {}, [['\tqueries: {', `${hook} queries: {`]], options);
	assert.match(failures[0]?.message ?? '', /berths-1 .*no luck.* did not start/);
	assert.doesNotMatch(failures[0]?.message ?? '', /has not returned/);
});

test('the engine PostgreSQL is rejected if no service would run on it', async () => {
	const onSqlite: Edit = [
		'const options = {',
		"const options = { database: { dialect: 'sqlite' },",
	];
	await assert.rejects(
		run(async () => {}, [onSqlite], { engine: 'postgres' }),
		/no service would run on it/,
	);
});
