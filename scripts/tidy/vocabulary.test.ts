import assert from 'node:assert/strict';
import { test } from 'node:test';
import { show } from './finding.ts';
import { sample } from './testing-sample.ts';
import { checkVocabulary } from './vocabulary.ts';

const check = (path: string, text: string) => checkVocabulary(sample({ [path]: text })).map(show);

test('a private word is found in comments, messages, names and documents', () => {
	assert.deepEqual(check('a.ts', '\n// Waits for ever.'), [
		'a.ts:2  "for ever"  -> write: forever',
	]);
	for (const text of ["fail('It was refused.')", 'let callsUnderWay', 'DATA_FOLDER', 'pauseMs']) {
		assert.equal(check('a.ts', text).length, 1, text);
	}
	assert.equal(check('a.md', 'The service Answers.').length, 1);
});

test('standard terms that contain such a word are allowed', () => {
	const texts = ['a foreign key', 'ECONNREFUSED', 'it tries to connect', 'a lookup', 'recommend'];
	for (const text of texts) assert.deepEqual(check('a.md', text), [], text);
});

test('a comment exempts one line with a spelling that cannot change', () => {
	const text = "// Stored spelling.\nconst a = 'answer';\nconst b = 'answer';";
	assert.match(String(check('a.ts', text)), /^a.ts:3 [^,]*, result, respond$/);
});
