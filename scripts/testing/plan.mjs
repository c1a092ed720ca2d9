// Decides which test files run, in which processes, and in which order.
import { globSync } from 'node:fs';
import { basename, dirname, sep } from 'node:path';
import { HEAVY } from './heavy.mjs';

/** Larger shards save process starts; smaller ones balance the cores and show more progress. */
const FILES_PER_SHARD = 20;

const FENCES = 'scripts/doctest.ts';

/** The files of `tests/` that `npm test` runs too. */
export const SMOKE = ['tests/faults/crash/kill-once.test.ts', 'tests/mutants/bank.test.ts'];

/**
 * These count work that depends on the load: callers that wait for a core share less, and a slower run has more timers. No other
 * file runs beside them.
 */
export const ALONE = [
	'benchmarks/src/counts.engine.test.ts',
	'tests/budgets/function-calls.test.ts',
];

/** For each group: the timeout of one test, and the assumed duration of a file that was not recorded. */
const GROUPS = {
	unit: { timeoutMs: 60_000, seconds: 1 },
	quick: { timeoutMs: 300_000, seconds: 5 },
	system: { timeoutMs: 300_000, seconds: 5 },
	engine: { timeoutMs: 300_000, seconds: 10 },
	long: { timeoutMs: 900_000, seconds: 15 },
};

/** Returns the paths of all test files, relative to `root`. */
export function findTests(root) {
	const paths = globSync(['{packages,examples,benchmarks,scripts,tests}/**/*.test.ts', FENCES], {
		cwd: root,
		exclude: (path) => /(?:^|[\\/])(?:node_modules|dist)(?:[\\/]|$)/.test(path),
	});
	return paths.map((path) => path.replaceAll(sep, '/')).sort();
}

/** `npm test` runs the tier `quick`. `npm run test:all` runs all four. */
export function tierOf(path) {
	if (path.endsWith('.engine.test.ts')) return 'engine';
	if (path.endsWith('.long.test.ts')) return 'long';
	if (SMOKE.includes(path)) return 'quick';
	return /^(?:tests|benchmarks)\//.test(path) || path === FENCES ? 'system' : 'quick';
}

/**
 * Selects the files for a command line, and returns the other matching files in `leftOut`. Words
 * select from every tier, but long files only with `all` or if nothing else matches. `rest` and `heavy` divide the
 * files that are not quick.
 *
 * @param {string[]} paths
 * @param {{ all?: boolean, rest?: boolean, heavy?: boolean, words?: string[] }} selection
 */
export function select(paths, { all = false, rest = false, heavy = false, words = [] }) {
	const hasWords = words.length > 0;
	const matching = paths.filter((path) => !hasWords || words.some((word) => path.includes(word)));
	if (rest || heavy) {
		const slow = matching.filter((path) => tierOf(path) !== 'quick');
		const isChosen = (path) => (HEAVY.includes(path) ? heavy : rest);
		const leftOut = heavy ? [] : slow.filter((path) => !isChosen(path));
		return { files: slow.filter(isChosen), leftOut };
	}
	const tiers = {
		quick: true,
		system: all || hasWords,
		engine: all || hasWords,
		long: all || matching.every((path) => tierOf(path) === 'long'),
	};
	return {
		files: matching.filter((path) => tiers[tierOf(path)]),
		leftOut: matching.filter((path) => !tiers[tierOf(path)]),
	};
}

/** Unit tests share a process. Engines and their conformance suites need one for each file. */
const isUnit = (path) =>
	tierOf(path) === 'quick' && /^(?:packages\/(?!conformance\/|engines\/)|scripts\/)/.test(path);

/**
 * Turns files into jobs, each of which is one run of `node --test`. The longest come first, so that
 * no core is idle at the end. `seconds` has the known durations, by path.
 */
export function planJobs(files, seconds = {}) {
	const single = files
		.filter((path) => !isUnit(path))
		.map((path) => ({
			name: path,
			group: tierOf(path),
			files: [path],
			isolation: 'process',
			timeoutMs: GROUPS[tierOf(path)].timeoutMs,
		}));
	const packages = Map.groupBy(
		files.filter(isUnit),
		(path) => /^(?:packages\/)?[^/]+/.exec(path)[0],
	);
	const shards = [...packages.values()].flatMap(split).map((shard) => ({
		name: nameOf(shard),
		group: 'unit',
		files: shard,
		isolation: 'none',
		timeoutMs: GROUPS.unit.timeoutMs,
	}));
	const estimate = ({ name, group, files }) =>
		seconds[name] ?? GROUPS[group].seconds * files.length;
	return [...shards, ...single].sort((one, two) => estimate(two) - estimate(one));
}

/** Splits files into shards of equal size. Neighbours stay together: they load the same modules. */
function split(files) {
	const count = Math.ceil(files.length / FILES_PER_SHARD);
	const start = (index) => Math.round((index * files.length) / count);
	return Array.from({ length: count }, (_, index) => files.slice(start(index), start(index + 1)));
}

function nameOf(files) {
	if (files.length === 1) return files[0];
	const [first, last] = [files[0], files.at(-1)].map(dirname);
	return `${first}${first === last ? '' : ` to ${basename(last)}`} (${files.length} files)`;
}
