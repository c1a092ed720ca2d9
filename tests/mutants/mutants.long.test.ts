import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const main = fileURLToPath(new URL('./main.ts', import.meta.url));

const isFull = process.env.FLOTILLA_FULL !== undefined;

test(`the simulator finds ${isFull ? 'every' : 'every tenth'} bug of the bank`, () => {
	const args = [main, '--ranges', '1', '--only-bugs', '--known-first'];
	if (!isFull) args.push('--sample');
	const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
	assert.equal(status, 0, `${stdout}\n${stderr}`);
});
