import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
const readme = read('README.md');

test('the README is a front page of at most 900 words', () => {
	const { length } = readme.trim().split(/\s+/);
	assert.ok(length <= 900, `${length} words`);
});

test('its example is the command of the template', () => {
	const payOf = (text: string) =>
		/pay: \(.*?return left;/s.exec(text.replaceAll(/\t*\/\/.*\n/g, ''))?.[0];
	assert.equal(payOf(readme) ?? '', payOf(read('packages/cli/templates/app/src/app.ts')));
});
