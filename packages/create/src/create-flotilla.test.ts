import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const command = fileURLToPath(new URL('../bin/create-flotilla.js', import.meta.url));

test('the arguments reach `flotilla new`, and its exit code comes back', () => {
	const { status, stderr } = spawnSync(process.execPath, [command, 'My_App', '--no-install'], {
		encoding: 'utf8',
	});
	assert.equal(status, 2);
	assert.match(stderr, /'My_App' cannot be one/);
});
