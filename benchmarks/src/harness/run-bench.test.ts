import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bench, withBudgetsOnly } from './bench.ts';
import { resultsText } from './document.ts';
import { smokePlan as oneRound } from './plan.ts';
import { runBench } from './run-bench.ts';
import type { BenchSubject } from './subject.ts';

/** The second round runs in reverse order. */
const smokePlan = { ...oneRound, rounds: 2 };

/**
 * Makes the source of a subject that increments a number. `n` is the operation, `runs` counts the
 * runs of its handler.
 */
const source = (operate: string, more = ''): string =>
	`(() => { let runs = 0; return { operate: ${operate}, isRight: (n, result) => result === n + 1,
	handlerRuns: () => runs, ${more} }; })()`;

const honest = source('async (n) => { runs++; return n + 1; }');
const slower = source('async (n) => { runs++; await new Promise(setImmediate); return n + 1; }');

/** Makes a benchmark whose subjects are contained in its URL. */
function benchOf(sources: Readonly<Record<string, string>>): Bench {
	const listed = Object.entries(sources).map(
		([id, text]) => `{ id: '${id}', start: async () => ${text} }`,
	);
	const code = `export const bench = { name: 'increment', subjects: [${listed}] };`;
	const subjects = Object.keys(sources).map((id): BenchSubject => {
		const start = () => Promise.reject(new Error('only its own process loads a subject'));
		return { id, subject: id, variant: 'only one', start };
	});
	return {
		name: 'increment',
		url: `data:text/javascript,${encodeURIComponent(code)}`,
		about: ['Adds one.'],
		unit: 'additions/s',
		concurrencies: [1, 3],
		subjects,
		own: ['slower'],
		ratios: [],
		packages: [],
	};
}

test('honest subjects get a row each, and the document names who is faster', async () => {
	const result = await runBench(benchOf({ honest, slower }), smokePlan);
	const rows = result.measured.map(({ row }) => `${row.subject} ${row.concurrency}`);
	assert.deepEqual(rows, ['honest 1', 'slower 1', 'honest 3', 'slower 3']);
	assert.match(resultsText(result), /^- 3 callers: honest \(only one\) [\d.]+x$/m);
});

test('a factor is printed with an x, and a rate without', async () => {
	const ratio = { of: 'slower', against: 1, concurrency: 1 };
	const ratios = [
		{ ...ratio, name: 'factor' },
		{ ...ratio, name: 'rate', isRate: true },
	];
	const text = resultsText(await runBench({ ...benchOf({ slower }), ratios }, smokePlan));
	assert.match(text, /^\| factor \| [\d.]+x \|/m);
	assert.match(text, /^\| rate \| [\d,]+ \|/m);
});

test('a subject that cannot take part is listed with the reason, without its ratios', async () => {
	const bench = benchOf({ honest, slower, elsewhere: 'nothing.at.all' });
	const compared = { name: 'against what is missing', of: 'honest', concurrency: 1 };
	const result = await runBench(
		{
			...bench,
			subjects: bench.subjects.map((subject) =>
				subject.id === 'elsewhere' ? { ...subject, missing: () => 'it is not installed' } : subject,
			),
			ratios: [
				{ ...compared, against: 'elsewhere' },
				{ ...compared, name: 'CPU', against: 'slower', metric: 'cpuUsPerOp' },
			],
		},
		smokePlan,
	);
	assert.deepEqual(Object.keys(result.comparison.ratios), ['CPU']);
	const cpuOf = (id: string): number =>
		result.measured.find((one) => one.id === id && one.row.concurrency === 1)?.row.cpuUsPerOp ?? 0;
	const measured = result.comparison.ratios.CPU ?? 0;
	assert.ok(Math.abs(measured - cpuOf('slower') / cpuOf('honest')) <= 0.005);
	const text = resultsText(result);
	assert.match(text, /^- elsewhere \(only one\): it is not installed$/m);
	assert.match(text, /^\| against what is missing \| {2}\| {2}\| not measured \|$/m);
});

test('allocated and promoted bytes are counted for each operation', async () => {
	const array = '(globalThis.model ??= new Array(1_000).fill(1)).slice()';
	const dropping = source(`async (n) => { runs++; globalThis.last = ${array}; return n + 1; }`);
	const keeping = source(
		`async (n) => { runs++; (globalThis.kept ??= [])[n % 20_000] = ${array}; return n + 1; }`,
	);
	const result = await runBench(benchOf({ dropping, keeping }), {
		...smokePlan,
		heapRoundMs: 1_500,
	});
	const [dropped, kept] = result.measured.slice(2).map(({ row }) => row);
	assert.ok(Math.abs((dropped?.allocated ?? 0) - 8_500) < 1_000, `${dropped?.allocated} bytes`);
	assert.ok((dropped?.promoted ?? Infinity) < 300, `${dropped?.promoted} bytes`);
	assert.ok((kept?.promoted ?? 0) > 1_000, `${kept?.promoted} bytes`);
});

test('only subjects of one group are compared', async () => {
	const bench = benchOf({ honest, slower, apart: honest });
	const subjects = bench.subjects.map((subject) => ({
		...subject,
		group: subject.id === 'apart' ? 'B' : 'A',
	}));
	const result = await runBench({ ...bench, subjects, own: ['slower', 'apart'] }, smokePlan);
	const text = resultsText(result);
	assert.match(text, /^- A, 1 caller: honest \(only one\) [\d.]+x$/m);
	assert.match(text, /^- B, 3 callers: nobody$/m);
	assert.match(text, /^- B, CPU per operation: nobody$/m);
});

test('what it takes to have a subject stands in its row and in the table', async () => {
	const footprint = '{ processes: 3, linesOfCode: 1234, coldStartMs: 56.7 }';
	const bench = benchOf({
		small: source('async (n) => { runs++; return n + 1; }', `footprint: ${footprint}`),
	});
	const result = await runBench({ ...bench, own: ['small'] }, smokePlan);
	const { processes, linesOfCode, coldStartMs } = result.measured[0]?.row ?? {};
	assert.deepEqual([processes, linesOfCode, coldStartMs], [3, 1234, 56.7]);
	const row = /\| 3 \| 1,234 \| 57 \|$/m;
	assert.match(resultsText(result), row);
});

test('observations of subjects get a separate table, with their names', async () => {
	const observe = 'observe: async () => ({ kills: 1_500, left: 0 })';
	const bench = benchOf({
		blind: honest,
		seeing: source('async (n) => { runs++; return n + 1; }', observe),
	});
	const observed = { title: 'After all', about: ['They looked.'] };
	const result = await runBench({ ...bench, own: ['blind'], observed }, smokePlan);
	const text = resultsText(result);
	assert.match(
		text,
		/^## After all\n\nThey looked\.\n\n\| subject \| variant \| kills \| left \|$/m,
	);
	assert.match(text, /^\| seeing \| only one \| 1,500 \| 0 \|$/m);
	assert.equal(result.observations.length, 1);
});

test('a warm-up by count runs that many operations before the first round', async () => {
	const operate =
		'async (n) => { runs++; await new Promise((done) => setTimeout(done, 1)); return n + 1; }';
	const bench = benchOf({ slow: source(operate, 'count: async () => [{ runs }]') });
	const { measured, counts } = await runBench(bench, { ...smokePlan, warmUpOperations: 1_500 });
	const timed = measured.reduce((sum, { operations }) => sum + operations, 0);
	assert.ok(Number(counts[0]?.runs) - timed >= 1_500, JSON.stringify(counts));
});

test('a warm-up by count ends at its time limit, and the row has its operations', async () => {
	const plan = { ...oneRound, warmUpOperations: 1e15, warmUpLimitMs: 1 };
	const { measured } = await runBench(benchOf({ slower }), plan);
	assert.ok((measured[0]?.row.warmUpOperations ?? 0) > 0);
});

test('a run that continues after failures keeps the rounds of every proven subject', async () => {
	const failing = (step: string) =>
		source(
			'async (n) => { runs++; return n + 1; }',
			`${step}: async () => { throw Error('${step} fails'); }`,
		);
	const bench = benchOf({ unproven: failing('prove'), late: failing('observe'), honest });
	const result = await runBench(bench, oneRound, () => {});
	assert.deepEqual([...new Set(result.measured.map(({ id }) => id))], ['late', 'honest']);
	assert.match(resultsText(result), /^Failed in this run:\n\n- .*prove fails\n- .*observe fails$/m);
});

test('sequential subjects do not run at the same time', async () => {
	const lifetime = 'observe: async () => ({ from: performance.timeOrigin, to: Date.now() })';
	const subject = source('async (n) => { runs++; return n + 1; }', lifetime);
	const bench = { ...benchOf({ first: subject, second: subject }), isSequential: true };
	const [first, second] = (await runBench(bench, smokePlan)).observations;
	assert.ok(Number(first?.to) <= Number(second?.from));
});

test('a brief run keeps the subjects that a budget needs, and their other ratios', () => {
	const ratio = { of: 'ours', concurrency: 1 };
	const { subjects, ratios } = withBudgetsOnly({
		...benchOf({ ours: honest, peer: honest, other: honest }),
		ratios: [
			{ ...ratio, name: 'budget', against: 'peer', atLeast: 1 },
			{ ...ratio, name: 'same subjects', against: 'peer', concurrency: 3 },
			{ ...ratio, name: 'other subject', against: 'other' },
		],
	});
	assert.deepEqual(
		subjects.map(({ id }) => id),
		['ours', 'peer'],
	);
	assert.deepEqual(
		ratios.map(({ name }) => name),
		['budget', 'same subjects'],
	);
});

const neverRan = /^increment: liar \(only one\): \d+ operations ended but handlers ran 0 times/;
const wrongResults = /\d+ of \d+ results were wrong/;
const ranTwice = /operations ended but handlers ran \d+ times/;
const unproven = honest.replace(
	'{ operate',
	'{ prove: async () => { throw Error("off"); }, operate',
);

for (const [what, liar, reason] of [
	['the handler never ran', source('async (n) => n + 1'), neverRan],
	['the handler ran twice', source('async (n) => { runs += 2; return n + 1; }'), ranTwice],
	['results were wrong', source('async (n) => { runs++; return 1; }'), wrongResults],
	['an operation failed', source('async (n) => { throw Error("rejected"); }'), /rejected/],
	['a policy was not in force', unproven, /off/],
	['a subject did not start', 'nothing.at.all', /nothing is not defined/],
	['a process ended', 'process.exit(3)', /its process ended with 3/],
] as const) {
	test(`there are no results when ${what}`, async () => {
		await assert.rejects(runBench(benchOf({ liar }), smokePlan), { message: reason });
	});
}
