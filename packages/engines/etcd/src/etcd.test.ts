import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcd } from './etcd.ts';

test('invalid endpoints are rejected, and the message shows no password', () => {
	const invalid = [
		{ endpoints: [] },
		{ endpoints: ['localhost:2379'] },
		{ endpoints: ['http://user:secret@host:2379'] },
		{ endpoints: ['http://host:2379'], tls: {} },
	];
	for (const options of invalid) {
		assert.throws(() => etcd(options), {
			code: 'FLOTILLA_CONFIGURATION',
			message: /^(?!.*secret)/,
		});
	}
});

test('a request is attempted on every member, and fails with the error of the last', async (t) => {
	const locks = etcd({ endpoints: ['http://127.0.0.1:1', 'http://127.0.0.1:2'] }).openLocks('a');
	t.after(() => locks.close());
	await assert.rejects(locks.list(), { code: 'ECONNREFUSED', port: 2 });
});
