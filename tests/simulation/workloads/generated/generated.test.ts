import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	type Failure,
	type Report,
	type SimulateOptions,
	simulate,
	type WorkloadOptions,
	type World,
} from '@flotilla/simulator';
import { edited } from '../../edited.ts';
import { Bank } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

type Command = keyof typeof Bank.definition.commands | keyof typeof Bank.definition.queries;

interface Setup extends Omit<SimulateOptions, 'seed'> {
	readonly workload?: WorkloadOptions;
	readonly before?: (world: World) => unknown;
}

/** Runs a workload that calls only `open` and some other commands. */
function run(commands: readonly Command[], seed: number, setup: Setup = {}): Promise<Report> {
	const { workload, before, ...options } = setup;
	const others = [...Bank.operations.keys()].filter(
		(name) => !['open', ...commands].includes(name),
	);
	return simulate(app, { seed, faults: 'none', ...options }, async (world) => {
		await before?.(world);
		await world.runWorkload({
			calls: 45,
			exclude: others.map((name) => `bank.${name}`),
			...workload,
		});
	});
}

const problemsOf = ({ failures, warnings }: Report): readonly Failure[] => [
	...failures,
	...warnings,
];

/** Returns the first problem of some seeds, with the source lines that its message and its story name. */
async function find(commands: readonly Command[], setup: Setup = {}) {
	for (let seed = 1; seed <= 12; seed++) {
		const report = await run(commands, seed, { entries: 1, ...setup });
		const [problem] = problemsOf(report);
		if (problem === undefined) continue;
		const key = `${problem.kind}: ${problem.name}`;
		const story = report.stories[key] ?? [];
		const code = [problem.message, ...story.map(({ source }) => source?.code)].join('\n');
		return { key, message: problem.message, story, code };
	}
	return assert.fail('No seed has found it.');
}

const noOverdraft = (world: World) =>
	world.always('no overdraft', 'bank', 'select * from accounts where balance < 0');

const bugs: readonly (readonly [commands: Command[], key: string, line: string, setup?: Setup])[] =
	[
		[
			['withdrawAfterCheck'],
			'always: no overdraft',
			'select * from accounts where id',
			{ before: noOverdraft },
		],
		[
			['withdrawAfterCheck'],
			'always: no overdraft',
			'select * from accounts where id',
			{ before: noOverdraft, instances: 'one process' },
		],
		[
			['depositUnlessSeen'],
			'warning: a transaction of bank@1/depositUnlessSeen depends on its earlier run',
			'balance + $',
			{ rerunTransactions: 0.5 },
		],
		[
			['withdrawDespiteGuard'],
			'warning: bank@1/withdrawDespiteGuard ignores that a statement changed no row',
			'and balance >= $',
		],
		[
			['closeWithFee'],
			'warning: bank@1/closeWithFee ignores that a statement changed no row',
			"and state = 'open'",
		],
		[
			['joinWithBonus'],
			'warning: bank@1/joinWithBonus ignores that a statement changed no row',
			'insert into members',
		],
		[
			['closeWithFeeAgain'],
			'warning: bank@1/closeWithFeeAgain counts the same change twice',
			"set state = 'closed'",
		],
		[
			['closeWithLaterFee'],
			'warning: bank@1/closeWithLaterFee counts the same change twice',
			"set state = 'closed'",
		],
		[['freeze', 'close'], 'warning: suspected race in bank@1/thaw', "set state = 'open'"],
		[
			['withdrawAfterCall'],
			'always: bank@1/withdrawAfterCall fails, but leaves writes',
			'await call.audit.note',
		],
		[
			['withdrawWithoutCompensation'],
			'warning: suspected missing compensation in bank@1/withdrawWithoutCompensation',
			"s.step('remember'",
		],
		[
			['depositWithRandomKey'],
			'warning: bank@1/depositWithRandomKey repeats the effect of audit@1/note',
			'crypto.randomUUID()',
			{ faults: ['process.crash'] },
		],
		[
			['depositDespiteError'],
			'warning: bank@1/depositDespiteError ignores an unknown outcome of audit@1/note',
			'.catch(',
			{ faults: ['network.partition'] },
		],
		[
			['depositDeclaredIdempotent'],
			'warning: bank@1/depositDeclaredIdempotent is not idempotent',
			'idempotent: true',
		],
		[
			['depositFromVariable'],
			'warning: a transaction of bank@1/depositFromVariable depends on its earlier run',
			'balance + $',
			{ rerunTransactions: 0.5 },
		],
		[['stamp'], 'always: the projection stamps equals its rebuild', 'Date.now()'],
		[
			['askForRate'],
			'warning: https://rates.example needs a double',
			"world.double('https://rates.example'",
		],
	];

for (const [commands, key, line, setup] of bugs) {
	test(`a generated workload finds${setup?.instances ? ', in one process' : ''}: ${key}`, async () => {
		const found = await find(commands, setup);
		assert.equal(found.key, key);
		assert.ok(found.code.includes(line), found.code);
	});
}

test('correct and dismissed code is clean, and recording changes no trace', async () => {
	const commands: Command[] = [
		'deposit',
		'withdrawWithGuard',
		'withdrawIfUnchanged',
		'withdrawInSaga',
	];
	for (const seed of [1, 2]) {
		const report = await run(commands, seed, { faults: 'all' });
		assert.deepEqual(problemsOf(report), []);
	}
	const [plain, described] = [await run(commands, 3), await run(commands, 3, { entries: 100 })];
	assert.equal(plain.traceHash, described.traceHash);
});

test('comparing with the old value, and writing by chance are no problems', async () => {
	const commands: Command[] = ['withdrawIfUnchanged', 'depositByChance'];
	const setup = { rerunTransactions: 0.5, workload: { calls: 120 } };
	for (const seed of [1, 2]) assert.deepEqual(problemsOf(await run(commands, seed, setup)), []);
});

test('using the number of changed rows, and creating rows on demand are no problems', async () => {
	const report = await run(['withdrawAndReport', 'joinWithBonusOnce', 'depositAndOpen'], 1, {
		workload: { calls: 120 },
	});
	assert.deepEqual(problemsOf(report), []);
});

test('a checked state is no problem', async () => {
	const commands: Command[] = ['closeWithFeeOnce'];
	for (const seed of [1, 2])
		assert.deepEqual(problemsOf(await run(commands, seed, { workload: { calls: 120 } })), []);
});

test('calls are aimed at the moment between the read and the write of a job', async () => {
	let found = 0;
	for (let seed = 1; seed <= 24 && found < 12; seed++) {
		const { failures } = await run(['reportLater', 'deposit'], seed, { workload: { calls: 18 } });
		if (failures[0]?.name === 'bank@1/reportIfFunded threw RangeError') found++;
	}
	assert.ok(found >= 12, `in ${found} of 24 seeds`);
});

test('users fill a waiting list, and react to an offer that no response has shown', async (t) => {
	const waitlist = import.meta.resolve('../waitlist/app.ts');
	let accepted = 0;
	// A seed accepts about one offer on average, and a third of them accept none.
	for (let seed = 1; seed <= 12 && (seed <= 5 || accepted < 5); seed++) {
		const report = await simulate(waitlist, { seed, faults: 'none', instances: 1 }, (world) =>
			world.runWorkload(),
		);
		assert.deepEqual(problemsOf(report), []);
		accepted += report.coverage.find(({ name }) => name === 'courses@1/accept')?.count ?? 0;
	}
	t.diagnostic(`${accepted} offers were accepted`);
	assert.ok(accepted >= 5);
});

test('users reach the end of a long process in which two parties take turns', async () => {
	const market = import.meta.resolve('../market/app.ts');
	const paid: number[] = [];
	for (let seed = 1; seed <= 5; seed++) {
		const options = { seed, faults: 'none', instances: 'one process' } as const;
		const report = await simulate(market, options, (world) => world.runWorkload());
		assert.deepEqual(problemsOf(report), []);
		paid.push(report.coverage.find(({ name }) => name === 'gigs@1/pay')?.count ?? 0);
	}
	assert.ok(paid.filter((count) => count > 0).length >= 4, `gigs paid by seed: ${paid}`);
});

test('coverage keeps the steps of sagas whose journals have been deleted', async () => {
	const { coverage, failures } = await simulate(app, { seed: 1, faults: 'none' }, async (world) => {
		const bank = world.client(Bank);
		await bank.open({ accountId: 'a' });
		await bank.withdrawInSaga({ accountId: 'a', amount: 1 });
		world.skipTime(400 * 86_400_000);
		world.eventually(
			'the journal is deleted',
			() => world.rows('bank')`select * from flotilla_saga_steps`,
		);
	});
	assert.deepEqual(failures, []);
	assert.equal(coverage.find(({ name }) => name === 'bank@1/withdrawInSaga:take')?.count, 1);
});

test('a slow `eventually` reports its last result, although it is running again', async () => {
	const { failures } = await simulate(
		app,
		{ seed: 1, faults: 'none', settleMs: 3_000 },
		async (world) => {
			world.eventually('none is left', () => world.sleep(2_000).then(() => ['one']));
		},
	);
	assert.equal(failures[0]?.message, 'It is violated by:\none');
});

test('a crash at a rejected statement names its line instead of the frames of the engine', async () => {
	const { message } = await find(['openUnchecked']);
	assert.match(message, /generated\/app\.ts:\d+ .*insert into accounts/);
	assert.doesNotMatch(message, /packages\//);
});

test('a story shows a delayed statement when the server ran it', async () => {
	const { failures, stories } = await simulate(
		app,
		{ seed: 1, faults: 'none', entries: 1 },
		async (world) => {
			const bank = world.client(Bank);
			await bank.open({ accountId: 'a' });
			world.setDistance(world.instances('bank'), ['db-bank'], 100);
			world.always('no deposit', 'bank', 'select * from accounts where balance > 8');
			await bank.deposit({ accountId: 'a', amount: 1 });
		},
	);
	const story = stories[`always: ${failures[0]?.name}`] ?? [];
	const [updateMs = 0, commitMs = Infinity] = ['update', 'commit'].map(
		(verb) => story.findLast(({ text }) => text.startsWith(verb))?.atMs,
	);
	const start = story.find(({ text }) => text.startsWith('bank@1/deposit'));
	assert.ok(updateMs >= (start?.atMs ?? Infinity) + 100 && updateMs <= commitMs);
});

test('a check that returns neither a boolean nor a list fails, because it would always hold', async () => {
	for (const result of [{ id: 'a' }, 0, 1, 'overdrawn', null, new Set(['a'])]) {
		// @ts-expect-error The types reject it too.
		const before = (world: World) => world.always('no overdraft', 'bank', () => result);
		const { failures } = await run([], 1, { before });
		assert.match(failures[0]?.message ?? '', /Return a boolean or a list/);
	}
});

test('a story shows the time that was skipped before a job', async () => {
	const { story } = await find(['freeze', 'close']);
	const skip = story.findIndex(({ kind }) => kind === 'skip');
	assert.match(story[skip]?.text ?? '', /^all wall clocks skip [\d.]+ (?:s|min|h|d) ahead$/);
	assert.ok(story.slice(0, skip).some(({ text }) => text.startsWith('enqueues ')));
	assert.ok(story.slice(skip).some(({ text }) => text.startsWith('bank@1/thaw')));
});

test('a workload sets clocks back at its start, and strikes the caller of each operation once', async () => {
	const kinds = new Set<string>();
	for (const seed of [1, 2, 3]) {
		const faults = ['clock.jump', 'process.crash', 'network.partition'];
		const report = await run(['deposit', 'withdrawInSaga'], seed, { faults });
		const aimed = report.faults.filter(({ isAimed }) => isAimed);
		const operations = aimed.flatMap(({ text }) => /waits for (\S+),/.exec(text)?.[1] ?? []);
		assert.deepEqual(operations, [...new Set(operations)], `seed ${seed}`);
		for (const { fault } of aimed) kinds.add(fault === 'clock.jump' ? 'clock' : 'caller');
	}
	assert.deepEqual([...kinds].sort(), ['caller', 'clock']);
});

test('silent streams, slow commands and random numbers are no problems', async () => {
	const setup = { settleMs: 5_000, forMs: 0, rerunTransactions: 0.5, workload: { calls: 18 } };
	const report = await run(['silence', 'think', 'drawPrize'], 1, setup);
	assert.deepEqual(problemsOf(report), []);
	for (const name of ['silence', 'think', 'drawPrize'])
		assert.ok(report.operations[`bank@1/${name}`], name);
});

test('time passes for the jobs of replicated databases', async () => {
	const report = await run(['freeze'], 1, { replicated: true, workload: { calls: 6 } });
	assert.deepEqual(report.failures, []);
	assert.equal(report.operations['bank@1/thaw'] !== 0, true);
});

test('the last timers run before the faults end', async () => {
	let frozen: unknown;
	const before = (world: World): void =>
		void world.healed().then(() => {
			frozen = world.rows('bank')`select * from accounts where state = 'frozen'`;
		});
	const report = await run(['freeze'], 1, { before, workload: { calls: 18 } });
	assert.ok(report.operations['bank@1/thaw']);
	assert.deepEqual(frozen, []);
});

test('the story of an invariant has the writers of the offending row, and no others', async () => {
	const { key, message, story } = await find(['withdrawAfterCheck'], { before: noOverdraft });
	assert.equal(key, 'always: no overdraft');
	const [, id = ''] = /id: '(.+?)'/.exec(message) ?? [];
	const statements = story.filter(({ kind }) => kind === 'statement');
	assert.deepEqual(
		statements.filter(({ text }) => !text.includes(`"${id}"`)),
		[],
	);
	assert.deepEqual(
		statements.filter(({ source }) => !source?.place.includes('generated/app.ts:')),
		[],
	);
	assert.ok(statements.filter(({ text }) => text.startsWith('update')).length >= 2);
});

test('the story of a check that compares many rows finds the one that it objects to', async () => {
	const before = async (world: World) => {
		const bank = world.client(Bank);
		for (const accountId of ['odd-1', 'even-2', 'even-3', 'even-4', 'even-5'])
			await bank.open({ accountId });
		await bank.close({ accountId: 'odd-1' });
		const all = () => world.rows('bank')`select * from accounts`;
		world.eventually('all are open', () => all().every(({ state }) => state === 'open'));
	};
	const { story } = await find(['deposit'], { before, settleMs: 5_000 });
	const statements = story.filter(({ kind }) => kind === 'statement');
	assert.deepEqual(
		statements.filter(({ text }) => !text.includes('"odd-1"')),
		[],
	);
});

test('work that never drains fails the run, and its story starts where it stalled', async () => {
	const setup = { expectedErrors: ['not yet'], settleMs: 5_000, forMs: 0, workload: { calls: 9 } };
	const { key, message, story } = await find(['enqueueFailing', 'deposit'], setup);
	assert.equal(key, 'eventually: all events, jobs and sagas drain');
	assert.match(message, /the job audit@1\/fail is /);
	const stalled = story.find(({ kind }) => kind === 'stalled');
	assert.match(stalled?.text ?? '', /audit@1\/fail has never completed/);
	assert.ok((stalled?.atMs ?? Infinity) < 3_000);
	assert.ok(story.some(({ text }) => text.includes('flotilla_jobs')));
	assert.ok(!story.some(({ text }) => text.includes('accounts')), 'the job has read no account');
	assert.ok(!story.some(({ text }) => /^select.*flotilla_|flotilla_leases/.test(text)));
});

test('coverage names what was not reached, with a hint that reaches it', async () => {
	const itemsOf = async (workload: WorkloadOptions) => {
		const { coverage } = await run(['redeem', 'withdrawInSaga'], 1, { workload });
		return new Map(coverage.map((item) => [`${item.kind} ${item.name}`, item]));
	};
	const items = await itemsOf({});
	assert.equal(items.get('operation bank@1/redeem')?.count, 0);
	assert.match(
		items.get('operation bank@1/redeem')?.hint ?? '',
		/'unknownCode'.*examples: \{ 'bank.redeem'/,
	);
	assert.match(items.get('operation bank@1/thaw')?.hint ?? '', /include: \['bank.thaw'\]/);
	assert.equal(items.get('step bank@1/withdrawInSaga:report')?.count, 0);
	for (const reached of [
		'error bank@1/redeem:unknownCode',
		'step bank@1/withdrawInSaga:take',
		'compensation bank@1/withdrawInSaga:note',
	]) {
		assert.ok(items.get(reached)?.count, reached);
	}
	assert.equal(items.get('state saga.taken-over')?.count, 0);
	assert.equal(items.get('state atomic.asked'), undefined);
	const helped = await itemsOf({ examples: { 'bank.redeem': [{ code: 'WELCOME' }] } });
	assert.ok(helped.get('operation bank@1/redeem')?.count);
});

test('a hint names the most frequent error, and not the last one', async () => {
	const contracts = edited(import.meta.resolve('./contracts.ts'), [
		['unknownCode: z.object({})', 'unknownCode: z.object({}), rare: z.object({})'],
	]);
	for (const remainder of [0, 1, 2]) {
		const service = edited(app, [
			['const accounts =', 'let calls = 0;\nconst accounts ='],
			["if (code !== 'WELCOME')", `if (++calls % 3 === ${remainder}) throw errors.rare({});\n`],
		]);
		const replacements = new Map([...contracts, ...service]);
		const { coverage } = await run(['redeem'], 1, { replacements, instances: 1 });
		const { hint = '' } = coverage.find(({ name }) => name === 'bank@1/redeem') ?? {};
		assert.match(hint, /^it failed with 'unknownCode'/);
	}
});

test('a hint names a denial beside a more frequent error, and a crash instead of both', async () => {
	const hintWith = async (code: string): Promise<string | undefined> => {
		const replacements = new Map([
			...edited(import.meta.resolve('./contracts.ts'), [
				['unknownCode: z.object({})', 'unknownCode: z.object({}), forbidden: z.object({})'],
			]),
			...edited(app, [
				['const accounts =', 'let calls = 0;\nconst accounts ='],
				["if (code !== 'WELCOME')", `if (++calls % 3 === 0) ${code};\n`],
			]),
		]);
		const { coverage } = await run(['redeem'], 1, { replacements, instances: 1 });
		return coverage.find(({ name }) => name === 'bank@1/redeem')?.hint;
	};
	const denied = await hintWith('throw errors.forbidden({})');
	assert.match(denied ?? '', /^it failed with 'unknownCode' or 'forbidden'. Name a caller/);
	assert.match((await hintWith('null.crash')) ?? '', /^it crashed/);
});

test('a hint does not blame the input for a timeout during the faults', async () => {
	const before = (world: World): void => {
		world.faults.partition(world.instances('bank'), world.instances('audit'));
		world.always('the run ends early', 'bank', () => world.nowMs() < 5_000);
	};
	const { coverage } = await run(['withdrawInSaga'], 1, { before, workload: { calls: 18 } });
	const item = coverage.find(({ name }) => name === 'bank@1/withdrawInSaga');
	assert.deepEqual([item?.count, item?.hint], [0, undefined]);
});

test('invalid options of a workload fail the run by name', async () => {
	const { failures } = await run([], 1, { workload: { examples: { 'bank.opne': [] } } });
	assert.match(failures[0]?.message ?? '', /no operation 'bank.opne'. There are: .*bank.open,/);
	const wrong: readonly (readonly [workload: object, says: RegExp])[] = [
		[{ examples: { 'bank.open': [{ acountId: 'a' }] } }, /'bank.open' has no field 'acountId'/],
		[{ examples: { 'bank.open': [{ accountId: 5 }] } }, /'bank.open' is invalid: \/accountId/],
		[{ include: 'bank.thaw' }, /'include' is not a list/],
		[{ principals: ['ada'] }, /Each of 'principals' needs/],
	];
	for (const [workload, says] of wrong)
		assert.match((await run([], 1, { workload })).failures[0]?.message ?? '', says);
});
