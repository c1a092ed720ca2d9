import assert from 'node:assert/strict';
import { test } from 'node:test';
import { show } from './finding.ts';
import { checkLinks } from './links.ts';
import { sample } from './testing-sample.ts';

const check = (files: Readonly<Record<string, string>>) => checkLinks(sample(files)).map(show);

test('links to files, directories and headings are followed', () => {
	const page = [
		'# The `flotilla` command: how?',
		'[a](../b.md), [directory](deep/), [here](#the-flotilla-command-how), [there](../b.md#two-words)',
		'[outside](https://example.org/nowhere), [mail](mailto:a@example.org)',
		'```md',
		'[in a fence](nowhere.md)',
		'```',
	].join('\n');
	assert.deepEqual(check({ 'docs/a.md': page, 'b.md': '## Two words', 'docs/deep/c.md': '' }), []);
});

test('links that lead nowhere are found', () => {
	assert.deepEqual(check({ 'docs/a.md': '\n[gone](b.md) and [heading](a.md#gone)' }), [
		'docs/a.md:2  the link b.md leads nowhere  -> correct it',
		'docs/a.md:2  the link a.md#gone leads nowhere  -> correct it',
	]);
});

test('anchors are made as GitHub makes them', () => {
	const headings = ['Costs', 'Costs', 'sim --json', '1. The [shop](b.md) as it is', 'Prüfung – ja'];
	const anchors = ['costs', 'costs-1', 'sim---json', '1-the-shop-as-it-is', 'prüfung--ja'];
	const page = headings.map((heading) => `## ${heading}`).join('\n');
	const links = anchors.map((anchor) => `[a](#${anchor})`).join(' ');
	assert.deepEqual(check({ 'a.md': `${page}\n${links}`, 'b.md': '' }), []);
});
