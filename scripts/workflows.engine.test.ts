import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const workflows = globSync('.github/workflows/*.yml', { cwd: root });
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

test('the workflows pass actionlint', (t) => {
	const { error, status, stdout } = spawnSync('actionlint', workflows, {
		cwd: root,
		encoding: 'utf8',
	});
	if (error !== undefined)
		return t.skip('actionlint is not installed: npm run test:all installs it');
	assert.equal(status, 0, stdout);
});

test('each workflow runs scripts that the repository has', () => {
	const { scripts } = JSON.parse(read('package.json'));
	assert.equal(workflows.length, 6);
	for (const path of workflows) {
		const names = [...read(path).matchAll(/- run: npm (?:run )?(\S+)/g)].map(([, name]) => name);
		assert.notEqual(names.length, 0, path);
		for (const name of names) assert.ok(Object.hasOwn(scripts, name ?? ''), `${path}: ${name}`);
	}
});
