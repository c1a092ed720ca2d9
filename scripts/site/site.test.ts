import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { forStarlight, type Site, slugOf } from './pages.ts';
import { forSearch } from './search.ts';
import { sidebarOf } from './sidebar.ts';

const site: Site = {
	base: '/flotilla',
	paths: new Set(['README.md', 'SECURITY.md', 'docs/reference/api/README.md']),
	repository: 'https://example.com/team/flotilla',
};

const page = {
	path: 'docs/start/a.md',
	text: [
		'# Use `tx`',
		'[home](../../README.md) [security](../../SECURITY.md#secrets) [API](../reference/api/README.md)',
		'[here](#here) ![map](../pictures/map.png) [`a.ts`](../../tests/a.ts)',
		'```ts run file=a.ts',
		'calls[0](input)',
		'```',
	].join('\n'),
};

test('links lead to the site or the repository, and code stays as it is', () => {
	assert.deepEqual(forStarlight(page, site).split('\n'), [
		'---',
		'{"title":"Use tx","editUrl":"https://example.com/team/flotilla/edit/main/docs/start/a.md"}',
		'---',
		'[home](/flotilla/) [security](/flotilla/project/security/#secrets) [API](/flotilla/reference/api/)',
		'[here](#here) ![map](/flotilla/pictures/map.png) [`a.ts`](https://example.com/team/flotilla/blob/main/tests/a.ts)',
		'```ts title="a.ts"',
		'calls[0](input)',
		'```',
	]);
});

test('without a repository, a link to a source file is plain text', () => {
	assert.match(forStarlight(page, { ...site, repository: undefined }), /map\.png\) `a\.ts`\n/);
});

test('the search weighs a guide above other pages, and the changelog and the API listings below', () => {
	const weightOf = (path: string) =>
		Number(/weight="([\d.]+)"/.exec(forSearch(path, 'Text'))?.[1] ?? 1);
	assert.ok(weightOf('docs/operate/deploy.md') > weightOf('docs/reference/running.md'));
	for (const path of ['CHANGELOG.md', 'docs/reference/api/flotilla.md'])
		assert.ok(weightOf(path) < weightOf('docs/reference/running.md'), path);
});

test('the headings of a guide weigh more than its text, and its code stays as it is', () => {
	const page = forSearch('docs/build/jobs.md', '## Run a job\n\n```md\n## Code\n```\n');
	assert.match(page, /^## <span data-pagefind-weight="8">Run a job<\/span>$/m);
	assert.match(page, /^## Code$/m);
});

test('the search finds an error code from each of its words on', () => {
	assert.match(
		forSearch('docs/reference/errors.md', '## FLOTILLA_IDEMPOTENCY_KEY_REUSED\n'),
		/data-words="IDEMPOTENCY_KEY_REUSED KEY_REUSED REUSED"/,
	);
});

test('the navigation has every page of the manual once', () => {
	const root = fileURLToPath(new URL('../..', import.meta.url));
	const path = 'docs/README.md';
	const groups = sidebarOf({ path, text: readFileSync(join(root, path), 'utf8') });
	const slugs = groups.flatMap(({ items }) => items);
	assert.equal(new Set(slugs).size, slugs.length);
	const pages = globSync('docs/{start,build,test,operate,optional,reference,evidence}/*.md', {
		cwd: root,
	});
	assert.deepEqual(
		pages.filter((one) => !slugs.includes(slugOf(one))),
		[],
	);
});
