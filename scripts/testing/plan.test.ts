import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { HEAVY } from './heavy.mjs';
import { ALONE, findTests, planJobs, SMOKE, select } from './plan.mjs';
import { ON_PROVIDED, postgresFor } from './postgres-split.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const paths = findTests(root);
const quick: string[] = select(paths, {}).files;

test('`npm test`, `--rest` and `--heavy` together run every file exactly once', () => {
	const rest = select(paths, { all: true, rest: true });
	const heavy = select(paths, { all: true, heavy: true }).files;
	assert.deepEqual([heavy, rest.leftOut], [HEAVY.toSorted(), heavy]);
	const jobs = [quick, rest.files, heavy].flatMap((files) => planJobs(files));
	assert.deepEqual(jobs.flatMap(({ files }) => files).sort(), paths);
	assert.deepEqual(select(paths, { all: true }).files, paths);
	for (const path of ['scripts/doctest.ts', ...SMOKE, ...ALONE])
		assert.ok(paths.includes(path), path);
});

test('the listed files run on the provided PostgreSQL, if there is one, and all others do not', () => {
	const variables = { FLOTILLA_PROVIDED_POSTGRES_URL: 'provided' };
	const moved = paths.filter((path) => 'FLOTILLA_POSTGRES_URL' in postgresFor([path], variables));
	assert.deepEqual(moved, ON_PROVIDED);
	assert.deepEqual(postgresFor(ON_PROVIDED, { FLOTILLA_PROVIDED_POSTGRES_URL: undefined }), {});
});

test('`npm test` covers every package', () => {
	const packages = globSync('packages/{*,engines/*}/package.json', { cwd: root }).map(dirname);
	assert.ok(packages.length >= 16, packages.join());
	const untested = packages.filter((one) => !quick.some((path) => path.startsWith(`${one}/src/`)));
	assert.deepEqual(untested, []);
});

test('`npm test` kills a process, runs a simulation, and orders in the shop', () => {
	const required = {
		'tests/faults/crash/kill-once.test.ts': /killTest\(/,
		'examples/shop/app/src/checkout.sim.test.ts': /simTests\(/,
		'examples/shop/app/src/shop.test.ts': /orderScenarios/,
	};
	for (const [path, proof] of Object.entries(required)) {
		assert.ok(quick.includes(path), path);
		assert.match(readFileSync(join(root, path), 'utf8'), proof);
	}
});

test('words select long files only with --all, or if they match nothing else', () => {
	const files = ['a/x.test.ts', 'a/y.engine.test.ts', 'a/z.long.test.ts', 'b/x.test.ts'];
	assert.deepEqual(select(files, { words: ['a/'] }), {
		files: ['a/x.test.ts', 'a/y.engine.test.ts'],
		leftOut: ['a/z.long.test.ts'],
	});
	assert.equal(select(files, { words: ['a/'], all: true }).files.length, 3);
	assert.deepEqual(select(files, { words: ['z'] }).files, ['a/z.long.test.ts']);
});

test('the longest jobs start first', () => {
	const files = ['tests/a.test.ts', 'tests/b.long.test.ts', 'tests/c.long.test.ts'];
	const jobs = planJobs(files, { 'tests/c.long.test.ts': 100 });
	assert.deepEqual(
		jobs.map(({ name }) => name),
		files.toReversed(),
	);
});
