import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkManifests } from './manifests.ts';
import type { Manifest } from './repository.ts';
import { sample } from './testing-sample.ts';

const GOOD: Manifest = {
	version: '1.0.0',
	description: 'A package',
	keywords: ['a'],
	license: 'Apache-2.0',
	engines: { node: '>=26.1' },
	sideEffects: false,
	exports: { '.': { 'flotilla-src': '', types: '', default: '' } },
	files: [
		'dist',
		'src',
		'!**/*.tsbuildinfo',
		'!dist/**/*.test.*',
		'!dist/**/testing-*',
		'!src/**/*.test.*',
		'!src/**/testing-*',
	],
};
const check = (manifest: Manifest, directory = 'packages/a') => {
	const files = { 'packages/a/README.md': '', 'packages/a/LICENSE': '' };
	return checkManifests(sample(files, { workspaces: [{ directory, manifest }] })).map(
		({ problem }) => problem,
	);
};

test('a package that can be published passes', () => {
	assert.deepEqual(check(GOOD), []);
	assert.deepEqual(check({ version: '1.0.0' }, 'examples/a'), []);
	const { exports, files, sideEffects, ...command } = { ...GOOD, bin: { a: 'bin/a.js' } };
	assert.deepEqual(check(command), []);
});

test('missing parts are named', () => {
	const exports = { '.': { types: '', 'flotilla-src': '', default: '' } };
	const files = GOOD.files?.slice(1) ?? [];
	assert.deepEqual(check({ ...GOOD, version: '1.0.1', license: 'MIT', exports, files }), [
		'lacks license Apache-2.0',
		"lacks flotilla-src, types, default in this order in exports['.']",
		'lacks dist in files',
		'lacks version 1.0.0',
	]);
	assert.deepEqual(check(GOOD, 'packages/b'), ['lacks README.md', 'lacks LICENSE']);
	assert.equal(check({ version: '1.0.0' }).length, 13);
});
