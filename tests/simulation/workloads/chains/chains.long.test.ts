// The end of a workload must not pass over work that never ends, nor take minutes to notice it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Report, type SimulateOptions, simulate } from '@flotilla/simulator';
import type { Client } from 'flotilla';
import { Chains } from './app.ts';

const app = import.meta.resolve('./app.ts');
const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
const exclude = [...Chains.operations.values()]
	.filter(({ auth }) => auth === 'user')
	.map(({ name }) => `chains.${name}`);

/** Begins chains beside a workload that calls nothing else of interest. */
function run(
	begin: (client: Client<typeof Chains>) => Promise<unknown>,
	more: Partial<SimulateOptions> = {},
): Promise<Report> {
	const options = { seed: 1, faults: 'none', instances: 1, entries: 1, ...more } as const;
	return simulate(app, options, async (world) => {
		const client = world.client(Chains, { principal });
		await Promise.all([world.runWorkload({ calls: 1, exclude }), begin(client)]);
	});
}

function edited(original: string, replacement: string): ReadonlyMap<string, string> {
	const source = readFileSync(new URL(app), 'utf8');
	assert.ok(source.includes(original));
	return new Map([[app, source.replace(original, replacement)]]);
}

const namesOf = ({ failures }: Report) => failures.map(({ name }) => name);

function countOf({ coverage }: Report, kind: string, name: string): number | undefined {
	return coverage.find((item) => item.kind === kind && item.name === name)?.count;
}

function storyOf({ stories }: Report): string {
	const [steps = []] = Object.values(stories);
	return steps.map(({ text, source }) => `${text} ${source?.code}`).join('\n');
}

const loops = [
	['split', /^the subscriber chains on chains@1\/halved is/, 't.emit.halved({ ...next(data)'],
	['relay', /^the (?:job|subscriber) .*chains@1\/pass/, 't.enqueue.self.pass(next(data))'],
	['overdue', /^the job chains@1\/due is/, '{ at: new Date(input.count) }'],
	['restart', /^the saga chains@1\/again is/, 't.startSaga.again(next(input))'],
	['poll', /^the saga chains@1\/again is/, 's.continueAsNew(input)'],
	['oversleep', /^the saga chains@1\/late is/, 's.continueAsNew(deadline)'],
	['overwait', /^the saga chains@1\/late is/, 's.continueAsNew(deadline)'],
] as const;

for (const [command, name, line] of loops) {
	test(`the endless loop of '${command}' fails the run soon, at its line`, async () => {
		const report = await run((client) =>
			Promise.all([...'abcd'].map((id) => client[command]({ id }))),
		);
		assert.match(namesOf(report).join(), name);
		const message = report.failures[0]?.message ?? '';
		assert.ok(message.includes('itself 2000 times') && message.includes(line), message);
	});
}

test('a handler that only repeats its statements fails the run, in one transaction or in many', async () => {
	for (const command of ['spin', 'watch'] as const) {
		const report = await run((client) => client[command]({ id: 'a' }));
		assert.deepEqual(namesOf(report), [`the handler chains@1/${command} is no busy loop`]);
		const story = storyOf(report);
		assert.ok(story.includes('while (!(await') && story.split('\n').length < 20, story);
	}
	for (const instances of [1, 'one process'] as const)
		assert.deepEqual(namesOf(await run((client) => client.fill({ id: 'a' }), { instances })), []);
});

test('a loop that has an exit fails only if one call keeps it going', async () => {
	const countDown = (counts: readonly number[]) =>
		run((client) => Promise.all(counts.map((count) => client.countDown({ id: 'a', count }))));
	assert.deepEqual(namesOf(await countDown([2, 750, 750, 750])), []);
	assert.deepEqual(namesOf(await countDown([365, 365, 365, 365, 365, 365])), []);
	assert.deepEqual(namesOf(await countDown([2, -1])), ['the job chains@1/tick is no busy loop']);
});

test('a declared error is an exit of a loop, too', async () => {
	const report = await run((client) =>
		Promise.all([2, 750, 750, 750].map((count) => client.search({ id: 'a', count }))),
	);
	assert.deepEqual(namesOf(report), []);
});

test('a saga may catch up with its schedule', async () => {
	const replacements = edited(
		'return s.continueAsNew(deadline);',
		'if (deadline.count < 1_100) return s.continueAsNew(next(deadline));',
	);
	const report = await run(
		(client) => Promise.all([...'ab'].map((id) => client.overwait({ id }))),
		{ replacements },
	);
	assert.deepEqual(namesOf(report), []);
});

test('a comment dismisses a long loop that ends', async () => {
	const replacements = edited(
		'if (count !== 0)',
		'// flotilla-ignore busy-loop: it counts down\nif (count !== 0)',
	);
	const report = await run((client) => client.countDown({ id: 'a', count: 2_010 }), {
		replacements,
	});
	assert.deepEqual(namesOf(report), []);
});

test('some seeds follow a long chain of delayed jobs to its end', async () => {
	const found: string[] = [];
	for (let seed = 1; seed <= 12 && found.length === 0; seed++)
		found.push(...namesOf(await run((client) => client.remind({ id: 'a' }), { seed })));
	assert.match(found.join(), /chains@1\/reminder/);
});

test('the coverage names the delayed work that has never ended', async () => {
	const timersAfter = async (counts: readonly number[]) => {
		const report = await run(
			async (client) => {
				for (const count of counts) await client.subscribe({ id: 'a', count });
			},
			{ seed: 2 },
		);
		assert.deepEqual(namesOf(report), []);
		return report.coverage.filter(({ kind }) => kind === 'timer');
	};
	const item = { kind: 'timer', name: 'chains@1/renew' };
	assert.deepEqual(await timersAfter([1]), [{ ...item, count: 0 }]);
	assert.deepEqual(await timersAfter([0, 1]), [{ ...item, count: 1 }]);
});

test('a timer that a failure has cut short is not reported as endless', async () => {
	const report = await simulate(app, { seed: 2, faults: 'none', instances: 1 }, async (world) => {
		const startMs = Date.now();
		world.always('no time is skipped', 'chains', () => Date.now() < startMs + 3_600_000);
		await world.client(Chains, { principal }).subscribe({ id: 'a', count: 1 });
		await world.runWorkload({ calls: 1, exclude });
	});
	assert.deepEqual(namesOf(report), ['no time is skipped']);
	assert.ok(!report.coverage.some(({ kind, count }) => kind === 'timer' && count === 0));
});

test('a focus follows the timers of its command, but not for decades', async () => {
	const reminded = await run((client) => client.remind({ id: 'a' }), {
		focus: 'chains@1/reminder',
	});
	assert.match(namesOf(reminded).join(), /chains@1\/reminder/);
	const retried = await run((client) => client.backOff({ id: 'a' }), { focus: 'chains@1/retry' });
	assert.deepEqual(namesOf(retried), []);
});

test('a saga may wait for a signal without a timeout', async () => {
	const report = await run((client) => client.pause({ id: 'a' }));
	assert.deepEqual(namesOf(report), []);
	assert.ok(!report.coverage.some(({ kind }) => kind === 'timer'));
	const paused = report.coverage.find(({ name }) => name === 'chains@1/paused');
	assert.match(paused?.hint ?? '', /kept waiting for a signal/);
});

test('jobs and sagas may wait for a saga that they have called', async () => {
	const report = await run((client) => client.order({ id: 'a' }));
	assert.deepEqual(namesOf(report), []);
	assert.equal(countOf(report, 'operation', 'chains@1/relayed'), 1);
});

test('a saga that has given up its call is stuck if a later step is', async () => {
	const replacements = edited(
		"await s.step('ship', () => call.self.shipped(input));",
		`await s.step('ship', () => call.self.paused(input, { timeoutMs: 500 }).catch(() => {}));
		await s.step('mail', () => call.self.send(input));`,
	);
	const report = await run((client) => client.order({ id: 'a' }), {
		replacements,
		settleMs: 5_000,
	});
	assert.deepEqual(namesOf(report), ['all events, jobs and sagas drain']);
});

test('the coverage has the steps of a journal that `continueAsNew` has deleted', async () => {
	const report = await run((client) => client.collect({ id: 'a' }));
	assert.equal(countOf(report, 'step', 'chains@1/collected:count'), 1);
});

test('the story of a stuck job shows its attempts, also if it had a delay', async () => {
	const report = await run(
		(client) => Promise.all([client.pause({ id: 'b' }), client.mail({ id: 'a' })]),
		{ settleMs: 5_000 },
	);
	assert.match(storyOf(report), /chains@1\/send fails with .*The mail server is busy/);
});

test('the story of a stuck saga shows its step, not a repeated start or a saga that waits on purpose', async () => {
	const report = await run(
		async (client) => {
			await client.pause({ id: 'b' });
			await Promise.all([client.block({ id: 'a' }), client.block({ id: 'a' })]);
		},
		{ settleMs: 5_000 },
	);
	assert.deepEqual(namesOf(report), ['all events, jobs and sagas drain']);
	const story = storyOf(report);
	assert.match(story, /in step 'ask' fails with .*The other side is busy/);
	assert.doesNotMatch(story, /chains@1\/pause|never completed/);
});

test('the story of a suspect shows the call that has changed its row in the meantime', async () => {
	const report = await run((client) =>
		Promise.all([client.try.book({ id: 'a' }), client.close({ id: 'a' })]),
	);
	assert.deepEqual(namesOf(report), ['chains@1/book fails, but leaves writes']);
	assert.match(storyOf(report), /update halls set count = 0/);
});
