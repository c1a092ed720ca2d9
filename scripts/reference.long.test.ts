import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

test('the pages that are made from source are up to date', () => {
	const script = join(import.meta.dirname, 'reference.ts');
	const { status, stderr } = spawnSync(
		process.execPath,
		['--conditions=flotilla-src', script, '--check'],
		{ encoding: 'utf8' },
	);
	assert.equal(status, 0, stderr);
});

test('no part that is made from source is empty', () => {
	const pages = globSync(join(import.meta.dirname, '../docs/reference/*.md'));
	const empty = pages.flatMap(
		(page) => readFileSync(page, 'utf8').match(/<!-- made: .* -->(?=\s*<!-- end -->)/g) ?? [],
	);
	assert.deepEqual(empty, []);
});
