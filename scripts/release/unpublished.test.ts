import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { withoutNotices } from './unpublished.ts';

const root = join(import.meta.dirname, '../..');

test('a release removes each notice, and keeps the text around it', () => {
	const notice = '<!-- until published -->\nUse a clone.\n\nReally.\n<!-- end -->\n\n';
	assert.equal(
		withoutNotices(`One.\n\n${notice}Two.\n\n${notice}Three.\n`),
		'One.\n\nTwo.\n\nThree.\n',
	);
});

test('after a release, no page says that the packages are unpublished', () => {
	const patterns = [
		'README.md',
		'docs/**/*.md',
		'{examples,packages,packages/engines}/*/README.md',
	];
	const untrue = globSync(patterns, { cwd: root }).filter((path) =>
		/not on npm|until published/.test(withoutNotices(readFileSync(join(root, path), 'utf8'))),
	);
	assert.deepEqual(untrue, []);
});
