// The end of a workload must not pass over work that never ends, nor take minutes to notice it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, type SimulateOptions, simulate } from '@flotilla/simulator';
import type { Client } from 'flotilla';
import { Chains } from './chains/app.ts';

const app = import.meta.resolve('./chains/app.ts');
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

const namesOf = ({ failures }: Report) => failures.map(({ name }) => name);

function storyOf({ stories }: Report): string {
	const [steps = []] = Object.values(stories);
	return steps.map(({ text, source }) => `${text} ${source?.code}`).join('\n');
}

const loops = [
	['split', /^the subscriber chains on chains@1\/halved is/, 't.emit.halved({ ...next(data)'],
	['relay', /^the (?:job|subscriber) .*chains@1\/pass/, 't.enqueue.self.pass(next(data))'],
	['restart', /^the saga chains@1\/again is/, 't.startSaga.again(next(input))'],
] as const;

for (const [command, name, line] of loops) {
	test(`the endless loop of '${command}' fails the run soon, at its line`, async () => {
		const report = await run((client) =>
			Promise.all([...'abcdefgh'].map((id) => client[command]({ id }))),
		);
		assert.match(namesOf(report).join(), name);
		assert.match(report.failures[0]?.message ?? '', /has caused itself 2000 times/);
		assert.ok(storyOf(report).includes(line), storyOf(report));
	});
}

test('a loop that has an exit fails only if one call keeps it going', async () => {
	const countDown = (counts: readonly number[]) =>
		run((client) => Promise.all(counts.map((count) => client.countDown({ id: 'a', count }))));
	assert.deepEqual(namesOf(await countDown([2, 750, 750, 750])), []);
	assert.deepEqual(namesOf(await countDown([2, -1])), ['the job chains@1/tick is no busy loop']);
});

test('some seeds follow a long chain of delayed jobs to its end', async () => {
	const found: string[] = [];
	for (let seed = 1; seed <= 12 && found.length === 0; seed++)
		found.push(...namesOf(await run((client) => client.remind({ id: 'a' }), { seed })));
	assert.match(found.join(), /chains@1\/reminder/);
});

test('the coverage names the delayed work that was still waiting at the end', async () => {
	const timersOf = ({ coverage }: Report) =>
		coverage.filter(({ kind }) => kind === 'timer').map(({ name, count }) => [name, count]);
	const endless = await run((client) => client.subscribe({ id: 'a' }));
	assert.deepEqual(namesOf(endless), []);
	assert.deepEqual(timersOf(endless), [['chains@1/renew', 0]]);
	const focused = await run((client) => client.remind({ id: 'a' }), { focus: 'chains@1/reminder' });
	assert.match(namesOf(focused).join(), /chains@1\/reminder/);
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
