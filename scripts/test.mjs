// `npm test` and, with --all, the part of `npm run test:all` that runs beside real engines.
//
//   npm test                       everything that needs only this checkout
//   npm test -- command retry      only files whose path holds one of these words, files named so first
//   npm test -- --test-name-pattern=backoff     flags go to node --test
//   npm run test:all -- --rest     only the tests that `npm test` skips or leaves out
//
// The last line is always `N passed, N failed, N skipped`.
import { globSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runGroup } from './testing/run-group.mjs';

/** The number of files whose durations are listed. */
const SLOWEST = 10;

const root = fileURLToPath(new URL('..', import.meta.url));
const args = process.argv.slice(2);
const all = args.includes('--all');
const rest = args.includes('--rest');
const flags = args.filter((arg) => arg.startsWith('--') && !['--all', '--rest'].includes(arg));
const words = args.filter((arg) => !arg.startsWith('--'));

const isForeign = (path) => /(^|\/)(node_modules|dist)(\/|$)/.test(path);
const paths = globSync('{packages,examples,benchmarks,scripts,tests}/**/*.test.ts', {
	cwd: root,
	exclude: isForeign,
}).sort();
const has = (text) => words.some((word) => text.includes(word));
const tests = paths.filter((path) => !rest || /\.(?:engine|long)\.test\.ts$/.test(path));
// The fences run in both cases, because some of them use an engine if there is one.
if (rest) process.env.ONLY_FENCES_OF_ENGINES = '';
const wanted = [...tests, 'scripts/doctest.ts'].filter((path) => words.length === 0 || has(path));
const named = wanted.filter((path) => has(basename(path)));

const isLong = (path) => path.endsWith('.long.test.ts');
const isEngine = (path) => path.endsWith('.engine.test.ts');
const isFences = (path) => path === 'scripts/doctest.ts';
/** Units share a process. Engines and the suites that they pass need one for each file. */
const isUnit = (path) =>
	/^(?:packages|scripts)\//.test(path) &&
	!/^packages\/(?:conformance|engines)\/|\.(?:engine|long)\.test\.ts$/.test(path) &&
	!isFences(path);

/** Tests of servers and fleets wait for timeouts and restarts. One more process uses that time. */
const whileWaiting = availableParallelism() + 1;

const GROUPS = {
	'unit tests': { holds: isUnit, isolation: 'none', timeoutMs: 60_000 },
	'tests in a process each': {
		holds: (path) => !isUnit(path) && !isEngine(path) && !isLong(path) && !isFences(path),
		isolation: 'process',
		timeoutMs: 300_000,
	},
	'tests beside engines': {
		// Without engines, loading these files takes a minute and runs almost nothing.
		holds: (path) => (all || words.length > 0) && isEngine(path),
		isolation: 'process',
		concurrency: whileWaiting,
		timeoutMs: 300_000,
	},
	'fences of the documents': { holds: isFences, isolation: 'process', timeoutMs: 120_000 },
	'long tests': {
		holds: (path) => all && isLong(path),
		isolation: 'process',
		concurrency: whileWaiting,
		timeoutMs: 1_800_000,
	},
};

process.env.NODE_COMPILE_CACHE ??= join(root, 'node_modules/.cache/flotilla-compile');

const sum = { passed: 0, failed: 0, skipped: 0 };
const reasons = [];
const failures = [];
const durations = [];
for (const selection of [named, wanted.filter((path) => !named.includes(path))]) {
	for (const [name, { holds, ...group }] of Object.entries(GROUPS)) {
		const files = selection.filter(holds).map((path) => join(root, path));
		if (files.length === 0) continue;
		const startedMs = performance.now();
		console.log(`\n${name}: ${files.length} files`);
		const show = words.length > 0 ? 'spec' : 'dot';
		const result = await runGroup({ ...group, files, flags, show, root });
		for (const key of Object.keys(sum)) sum[key] += result[key];
		reasons.push(...result.reasons);
		failures.push(...result.failures);
		durations.push(...result.durations);
		const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
		console.log(`${name}: ${result.passed} passed, ${result.failed} failed in ${seconds} s`);
	}
}

if (durations.length > SLOWEST) {
	console.log('\nSLOWEST:');
	for (const [file, ms] of durations.sort(([, one], [, two]) => two - one).slice(0, SLOWEST)) {
		console.log(`  ${(ms / 1000).toFixed(1).padStart(6)} s  ${relative(root, file)}`);
	}
}
if (!all && words.length === 0) {
	const left = tests.filter((path) => isEngine(path) || isLong(path)).length;
	console.log(
		`\nLEFT OUT: ${left} files that need engines or minutes. npm run test:all runs them.`,
	);
}
if (reasons.length > 0) console.log('\nSKIPPED:');
for (const [reason, own] of Object.entries(Object.groupBy(reasons, String))) {
	console.log(`  ${own.length} x ${reason}`);
}
// At the end, where people look first.
if (failures.length > 0) console.log('\nFAILED:');
for (const failure of failures) console.log(`  ${failure}`);
if (sum.passed + sum.failed === 0) console.log('\nNo test ran.');
console.log(`\n${sum.passed} passed, ${sum.failed} failed, ${sum.skipped} skipped`);
process.exitCode = sum.failed === 0 && sum.passed > 0 ? 0 : 1;
