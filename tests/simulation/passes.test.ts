// Like suspects.test.ts, for the warnings about owners, amounts and timers.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Report, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { Passes } from './passes/contracts.ts';

const app = import.meta.resolve('./passes/app.ts');
const source = readFileSync(new URL(app), 'utf8');

type Bug = readonly [correct: string, wrong: string];
type Calls = (world: World) => Promise<unknown>;
type Operation = Exclude<keyof typeof Passes.definition.commands, 'ping' | 'remind'> | 'get';

const exclude = ['get', 'issue', 'pay', 'takeOver'].map((name) => `passes.${name}`);

function run(calls: Calls, bug?: Bug, more: Partial<SimulateOptions> = {}): Promise<Report> {
	if (bug) assert.equal(source.split(bug[0]).length, 2, `The app has '${bug[0]}' once.`);
	const replacements = new Map(bug && [[app, source.replace(...bug)]]);
	const options = { seed: 1, faults: 'none', instances: 1, entries: 1, settleMs: 3_000 } as const;
	return simulate(app, { ...options, replacements, ...more }, async (world) => {
		await calls(world);
		// Only a workload switches the checks on.
		await world.runWorkload({ calls: 1, exclude });
	});
}

/** Calls operations one after another, by default as `ada` about `p-1`. */
function calling(...calls: readonly (Operation | readonly [Operation, string, string?])[]): Calls {
	return async (world) => {
		for (const call of calls) {
			const [name, subject = 'ada', id = 'p-1'] = typeof call === 'string' ? [call] : call;
			const principal = { subject, issuer: 'test', scopes: ['guest'] };
			await world.client(Passes, { principal }).try[name]({ id });
		}
	};
}

const namesOf = ({ failures, warnings }: Report) =>
	[...failures, ...warnings].map(({ name }) => name);

const anyHolder: Bug = ['own?.holder !== principal.subject', 'own === undefined'];
const byAnother: Calls = async (world) => {
	// Only a workload watches which columns a handler uses.
	await world.runWorkload({ calls: 1, exclude });
	await calling('issue', ['get', 'grace'], ['pay', 'grace'])(world);
};
const twoLockers = calling('rentLocker', ['rentLocker', 'ada', 'p-2']);

const cases: readonly { warning: string; bug: Bug; calls: Calls; line: string }[] = [
	{
		warning: 'passes@1/pay lets a caller change the data of another',
		bug: anyHolder,
		calls: byAnother,
		line: 'const own = await load',
	},
	{
		warning: 'suspected race in passes@1/expire',
		bug: ["due?.state !== 'unpaid'", "due?.state === 'returned'"],
		calls: calling('issue', 'pay'),
		line: "had set it to 'paid'",
	},
	{
		warning: 'passes@1/giveBack counts the same change twice',
		bug: [" || pass.state === 'returned'", ''],
		calls: calling('issue', 'pay', 'giveBack', 'giveBack'),
		line: 'const pass = await load',
	},
	{
		warning: 'gates on passes@1/entered ignores that a statement changed no row',
		bug: ['if (changes === 0) return;', ''],
		calls: calling('enter', 'enter'),
		line: 'insert into entries',
	},
	{
		warning: 'suspected race in passes@1/topUp',
		bug: ['current.balance + amount', 'before.balance + amount'],
		calls: (world) =>
			Promise.all(['abc', 'abcdefgh'].map((id) => calling(['topUp', 'ada', id])(world))),
		line: 'before.balance + amount',
	},
	{
		warning: 'suspected missing compensation in passes@1/rentLocker',
		bug: [', { compensate: (_, t) => charge(t, -5) }', ''],
		calls: twoLockers,
		line: "s.tx('charge'",
	},
	{
		warning: "passes@1/rentLocker ignores an error of the step 'occupy'",
		bug: ['if (!locker.ok) throw errors.noLocker({});', ''],
		calls: twoLockers,
		line: 'const locker =',
	},
];

for (const { warning, bug, calls, line } of cases) {
	test(warning, async () => {
		const report = await run(calls, bug);
		assert.deepEqual(namesOf(report), [warning]);
		const message = report.warnings[0]?.message ?? '';
		assert.ok(message.includes(line), message);
		assert.deepEqual(namesOf(await run(calls)), []);
	});
}

const harmless: readonly (readonly [idiom: string, calls: Calls, change?: Bug])[] = [
	['a caller who takes over a row', calling('issue', ['get', 'grace'], ['takeOver', 'grace'])],
	['a scope whose callers are all equal', calling('issue', ['pay', 'grace']), anyHolder],
	[
		'another rule about the holder',
		byAnother,
		['own?.holder !== principal.subject', 'own === undefined || own.holder === principal.subject'],
	],
	[
		'a rule about scopes',
		byAnother,
		['own?.holder !== principal.subject', "!own || !principal.scopes.includes('guest')"],
	],
	[
		'a timer that names the new state by a constant',
		calling('issue', 'pay'),
		["due?.state !== 'unpaid'", "due?.state !== 'unpaid' && due?.state !== SETTLED"],
	],
	[
		'a timer that names the new state',
		calling('issue', 'pay'),
		["due?.state !== 'unpaid'", "due?.state !== 'unpaid' && due?.state !== 'paid'"],
	],
];

for (const [idiom, calls, change] of harmless) {
	test(`${idiom} is no problem`, async () =>
		assert.deepEqual(namesOf(await run(calls, change)), []));
}

test('an event that overtakes the one whose state it needs is found', async () => {
	const contracts = import.meta.resolve('./passes/contracts.ts');
	const keyed = readFileSync(new URL(contracts), 'utf8').replace(
		"receiptId: z.string() }), key: 'passId'",
		"receiptId: z.string() }), key: 'guestId'",
	);
	const calls: Calls = async (world) => {
		for (const id of ['p-1', 'p-2', 'p-3', 'p-4', 'p-5', 'p-6']) {
			await calling(['issue', 'ada', id])(world);
			await world.sleep(1_200);
			await calling(['pay', 'ada', id], ['giveBack', 'ada', id])(world);
		}
	};
	const replacements = new Map([[contracts, keyed]]);
	for (let seed = 1; seed <= 8; seed++) {
		const options = { seed, faults: ['point.delivery-late'] };
		const [warning] = (await run(calls, undefined, { ...options, replacements })).warnings;
		if (warning === undefined) continue;
		assert.match(warning.message, /returned arrived before an earlier passes@1\/paid/);
		assert.deepEqual(namesOf(await run(calls, undefined, options)), []);
		return;
	}
	assert.fail('No seed has found it.');
});

test('a job that waits for a slow clock by enqueuing itself does not keep a workload busy', async () => {
	const report = await run(async (world) => {
		await calling('remindLater')(world);
		for (const machine of world.instances('passes')) world.faults.jumpClock(machine, -20_000);
	});
	assert.deepEqual(namesOf(report), []);
	assert.equal(report.operations['passes@1/remind'], 2);
});
