import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loopback } from './loopback.ts';

test('only a connection from this machine gets the principal, whatever host it names', () => {
	const { guest } = loopback({ principal: { subject: 'ada', issuer: 'test', scopes: [] } });
	const local = ['127.0.0.1', '::1', '::ffff:127.0.0.1'];
	const admitted = [...local, '10.0.0.7', '::ffff:10.127.0.1', '2001:db8::1', ''].filter(
		(address) => guest?.({ address, headers: { host: 'localhost:4318' } }),
	);
	assert.deepEqual(admitted, local);
});
