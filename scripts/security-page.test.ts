import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const root = new URL('..', import.meta.url);
const TEST_PATH = /^`(.+\.(?:test|sim)\.ts|packages\/conformance\/.+\.ts)`$/;

test('each promise of tests/THREATS.md names tests that exist, by their full paths', () => {
	const threats = readFileSync(new URL('tests/THREATS.md', root), 'utf8');
	const promises = threats.split('\n').filter((line) => /^\| (?!threat \|)/.test(line));
	assert.notEqual(promises.length, 0);
	const missing = promises
		.flatMap((line) => (line.split('|').at(-2) ?? '').trim().split(', '))
		.filter((name) => {
			const path = TEST_PATH.exec(name)?.[1];
			return path === undefined || !existsSync(new URL(path, root));
		});
	assert.deepEqual(missing, []);
});
