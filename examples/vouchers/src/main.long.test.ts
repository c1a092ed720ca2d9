import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

function town(...options: readonly string[]) {
	const args = ['--conditions=flotilla-src', `${import.meta.dirname}/main.ts`, ...options];
	return spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 300_000 });
}

test('one liar loses its role as the primary, and no voucher is accepted twice', () => {
	const { status, stdout, stderr } = town();
	assert.equal(status, 0, stdout + stderr);
	assert.match(stdout, /The bakery sent [1-9]\d* lies.\n10 vouchers were sold, 10 accepted/);
	assert.match(stderr, /the primary changes/);
});

test('with two liars the checker objects', () => {
	const { status, stdout, stderr } = town('--liars', '2', '--vouchers', '1000');
	assert.equal(status, 1);
	assert.match(stdout, /The checker says: .*not-linearizable/s, stdout + stderr);
});
