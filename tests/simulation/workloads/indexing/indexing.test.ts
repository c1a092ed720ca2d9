// A job that has used up its attempts is a finding, unless a fault may have ended the last one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';

const app = import.meta.resolve('./app.ts');
const CALL = 'await call.search.put({ id });';

interface Run {
	readonly report: Report;
	readonly failedJobs: number;
}

async function run(
	edits: readonly Edit[],
	more: Partial<SimulateOptions>,
	prepare: (world: World) => void = () => {},
): Promise<Run> {
	let failedJobs = 0;
	const options = { ...quiet, settleMs: 10_000, replacements: edited(app, edits), ...more };
	const report = await simulate(app, options, async (world) => {
		prepare(world);
		await world.runWorkload({ calls: 15 });
		failedJobs = world.rows('notes')`select id from flotilla_jobs`.length;
	});
	return { report, failedJobs };
}

const handlers: Readonly<Record<string, readonly Edit[]>> = {
	'passes the error on': [],
	'wraps the error': [
		[CALL, `try { ${CALL} } catch (cause) { throw new Error('It was not indexed.', { cause }); }`],
	],
};

for (const [name, edits] of Object.entries(handlers)) {
	test(`a job that ${name} may stay failed after a fault has made it time out`, async () => {
		const runs: Run[] = [];
		for (const seed of [1, 2, 3, 4])
			runs.push(await run(edits, { seed, faults: ['network.*', 'database.*'] }));
		assert.deepEqual(
			runs.flatMap(({ report }) => namesOf(report)),
			[],
		);
		assert.ok(runs.some(({ failedJobs }) => failedJobs > 0));
	});
}

test('a job may stay failed after a fault of the scenario', async () => {
	const { report, failedJobs } = await run([], {}, (world) => {
		world.faults.crash('search-1');
		void world.sleep(5_000).then(() => world.faults.restart('search-1'));
	});
	assert.deepEqual(namesOf(report), []);
	assert.ok(failedJobs > 0);
});

const sending: Edit = [
	CALL,
	`const response = await fetch('https://search.example', { signal: AbortSignal.timeout(100) });
	if (!response.ok) throw new Error('It was not indexed.');`,
];

test('a job may stay failed if the double of the scenario is down at times', async () => {
	let requests = 0;
	const { report, failedJobs } = await run([sending], {}, (world) =>
		world.double(
			'https://search.example',
			() => new Response(null, { status: requests++ % 2 ? 200 : 503 }),
		),
	);
	assert.deepEqual(namesOf(report), []);
	assert.ok(failedJobs > 0);
});

test('a job whose request always fails, without a fault, does not drain', async () => {
	const servers = {
		slow: () => new Promise<Response>((resolve) => setTimeout(resolve, 200, new Response())),
		broken: () => new Response(null, { status: 500 }),
	};
	for (const [name, server] of Object.entries(servers)) {
		const { report } = await run([sending], {}, (world) =>
			world.double('https://search.example', server),
		);
		assert.deepEqual(namesOf(report), ['all events, jobs and sagas drain'], name);
	}
});
