import assert from 'node:assert/strict';
import { test } from 'node:test';
import { show } from './finding.ts';
import { sample } from './testing-sample.ts';
import { checkWords } from './words.ts';

const check = (path: string, text = '') => checkWords(sample({ [path]: text })).map(show);

test('empty names are found in files and directories', () => {
	for (const path of [
		'a/utils.ts',
		'a/helpers/b.ts',
		'common/b.md',
		'a/types.ts',
		'misc.test.ts',
	]) {
		assert.equal(check(path).length, 1, path);
	}
	for (const path of ['a/backoff.ts', 'a/common-names.ts', 'docs/types-of-locks.md']) {
		assert.deepEqual(check(path), [], path);
	}
});

test('notes to oneself are found, in comments too', () => {
	const note = ['TO', 'DO'].join('');
	assert.deepEqual(check('a.ts', `\n// ${note}: later`), [
		`a.ts:2  "${note}" in the text  -> do it, or file it as an issue`,
	]);
	assert.deepEqual(check('a.ts', 'const TODOS = mktemp(XXXXXX);'), []);
});

test('a comment that does not begin with its subject or a verb is found', () => {
	const bad = [
		'/** What it is. */',
		'// Fine. Of these one.',
		'f(); // Who asks',
		'/**\n * Who asks\n */',
	];
	for (const text of bad) assert.ok(check('a.ts', text).length > 0, text);
	const good = [
		'/** Says what it is. */',
		'// It says\n// What it says',
		"f('What is it')",
		'// What is it?',
	];
	for (const text of good) assert.deepEqual(check('a.ts', text), [], text);
});

test('the word is found in strings and pages, too', () => {
	const word = ['who', 'ever'].join('');
	assert.equal(check('a.ts', `fail('${word} asks');`).length, 1);
	assert.equal(check('a.md', `For ${word} asks.`).length, 1);
});
