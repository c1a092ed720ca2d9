// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// The built-in checks, beside code that once switched them off or made them fail.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';

const app = import.meta.resolve('./app.ts');

function run(edits: readonly Edit[], more: Partial<SimulateOptions> = {}) {
	const options = { ...quiet, settleMs: 10_000, replacements: edited(app, edits), ...more };
	return simulate(app, options, (world) => world.runWorkload({ calls: 15 }));
}

test('a function in a response and an integer beyond 2^53 in a projection fail no check', async () => {
	for (const seed of [1, 2, 3]) assert.deepEqual(namesOf(await run([], { seed })), []);
});

test('a job may stay failed if a fault has ended its only attempt', async () => {
	const report = await run([], { faults: ['network.reset'] });
	assert.ok(report.faults.some(({ id }) => id.includes('meters@1/report')));
	assert.deepEqual(namesOf(report), []);
});

const bugs: Readonly<Record<string, readonly [name: string, ...edits: Edit[]]>> = {
	'a job that is too slow for its only attempt': [
		'all events, jobs and sagas drain',
		['report: { input: Id }', 'report: { input: Id, timeoutMs: 500 }'],
		[
			'const headers =',
			'await new Promise((resolve) => setTimeout(resolve, 1_000)); return; const headers =',
		],
	],
	'that it needs a double, if a helper compares a logged status': [
		'https://grid.example needs a double',
		['!response.ok', '!isAccepted(response)'],
		['const sql =', 'const isAccepted = (response) => response.status === 204; const sql ='],
	],
	'a projection that reads the clock, beside a schedule with other events': [
		'the projection history equals its rebuild',
		['${emittedAtMs}', '${Date.now()}'],
	],
	'a crash after a guessed status that was only logged': [
		'meters on meters@1/reported threw TypeError',
		['reported: async () => {}', 'reported: async () => null.crash'],
	],
	'a crash at the third value of a stream': [
		'meters@1/watch threw TypeError',
		['yield {', 'if (seconds === 2) null.crash; yield {'],
	],
	'an invalid third value of a stream': [
		'meters@1/watch threw FLOTILLA_OUTPUT_INVALID',
		['row?.count ?? 0 }', 'seconds === 2 ? 0.5 : 0 }'],
	],
};

for (const [bug, [name, ...edits]] of Object.entries(bugs)) {
	test(`a generated workload finds ${bug}`, async () => {
		assert.deepEqual(namesOf(await run(edits)), [name]);
	});
}

test('a refinement that throws is shown with its input and a remedy', async () => {
	const throwing: Edit = ['id: z.string() }', 'id: z.string().refine((id) => JSON.parse(id)) }'];
	const { failures } = await run([throwing]);
	assert.match(failures[0]?.message ?? '', /with the input \{"id":".*must return false/);
});

test('a story quotes the right line below a U+2028', async () => {
	const report = await run(
		[
			['const Id =', '/* \u2028 */ const Id ='],
			['reported: async () => {}', 'reported: async () => null.crash'],
		],
		{ entries: 1 },
	);
	assert.match(JSON.stringify(report.stories), /null\.crash/);
});
