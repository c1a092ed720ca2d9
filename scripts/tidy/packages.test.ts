import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkPackages, checkPlaces } from './packages.ts';
import { sample } from './testing-sample.ts';

const DIRECTORIES = [
	'packages/flotilla',
	'packages/simulator',
	'packages/conformance',
	'packages/gateway',
	'packages/mesh',
	'packages/engines/postgres',
	'packages/cli',
	'examples/shop/contracts',
	'examples/shop/users',
	'examples/shop/orders',
	'examples/shop/app',
];

function check(from: string, to: string, field = 'dependencies'): readonly string[] {
	const workspaces = DIRECTORIES.map((directory) => ({
		directory,
		manifest: { name: directory, ...(directory === from ? { [field]: { [to]: '1' } } : {}) },
	}));
	return checkPackages(sample({}, { workspaces })).map(({ problem }) => problem);
}

test('a package depends on what is below it, and not on its neighbours', () => {
	assert.deepEqual(check('packages/gateway', 'packages/flotilla'), []);
	assert.deepEqual(check('packages/gateway', 'packages/engines/postgres'), [
		'depends on packages/engines/postgres, which is not below it',
	]);
	assert.equal(check('packages/flotilla', 'packages/gateway', 'devDependencies').length, 1);
});

test('the simulator and the suites are for development, and for the commands that run them', () => {
	assert.deepEqual(check('packages/mesh', 'packages/conformance', 'devDependencies'), []);
	assert.deepEqual(check('packages/mesh', 'packages/conformance'), [
		'depends on packages/conformance at run time',
	]);
	assert.deepEqual(check('packages/cli', 'packages/simulator'), []);
	assert.deepEqual(check('packages/mesh', 'packages/simulator'), [
		'depends on packages/simulator at run time',
	]);
});

test('services of the shop know the contracts, not each other', () => {
	assert.deepEqual(check('examples/shop/users', 'examples/shop/contracts'), []);
	assert.deepEqual(check('examples/shop/app', 'examples/shop/orders'), []);
	assert.equal(check('examples/shop/users', 'examples/shop/orders').length, 1);
	assert.equal(check('examples/shop/contracts', 'examples/shop/app').length, 1);
});

test('a source that no type check sees is found', () => {
	const good = ['packages/a/src/b/c.ts', 'examples/a/b/src/c.ts', 'scripts/a.ts', 'scripts/a.mjs'];
	const files = Object.fromEntries([...good, 'packages/a/b.ts'].map((path) => [path, '']));
	assert.deepEqual(
		checkPlaces(sample(files)).map(({ path }) => path),
		['packages/a/b.ts'],
	);
});
