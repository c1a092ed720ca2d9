import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { errorTable, FlotillaError } from 'flotilla';
import { relay } from './relay.ts';

const { remedy } = errorTable.FLOTILLA_UPSTREAM_FAILED;

const failures = [
	{
		thrown: new FlotillaError('FLOTILLA_UPSTREAM_FAILED', 'It failed.', { effect: 'none' }),
		code: 'FLOTILLA_UNAVAILABLE',
		effect: 'none',
	},
	{
		thrown: new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', 'It failed.'),
		code: 'FLOTILLA_CONNECTION_LOST',
		effect: 'unknown',
	},
	{ thrown: new Error('It failed'), code: 'FLOTILLA_CONNECTION_LOST', effect: 'unknown' },
];

for (const { thrown, code, effect } of failures) {
	test(`a ${thrown.name} with effect ${effect} becomes ${code}, with one remedy that holds for any app`, async () => {
		await using server = createServer(relay(() => Promise.reject(thrown))).listen(0, '127.0.0.1');
		await once(server, 'listening');
		const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
		const detail = `${code}: It failed. ${remedy}`;
		assert.deepEqual(await response.json(), { status: 503, code, detail, effect });
	});
}
