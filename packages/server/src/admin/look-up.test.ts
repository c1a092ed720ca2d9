import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lookUp, lookUpEach } from './look-up.ts';

test('a host name stands for its addresses, each machine once, and a URL stays', async () => {
	assert.deepEqual(await lookUpEach(['localhost:9090', '[::1]:9091']), [
		'127.0.0.1:9090',
		'[::1]:9091',
	]);
	assert.deepEqual(await lookUp('https://localhost:9090'), ['https://localhost:9090']);
});
