import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { fixedLimits } from '../limits.ts';
import { providerKeys } from './provider-keys.ts';

test('a response of a provider may be as large as the limit, and no larger', async () => {
	let sizeBytes: number = fixedLimits.providerResponseBytes;
	await using server = createServer((_, response) => {
		response.setHeader('connection', 'close');
		response.end(JSON.stringify({ issuer, jwks_uri: issuer, keys: [] }).padEnd(sizeBytes));
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const issuer: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	assert.deepEqual((await providerKeys(issuer)).keys, []);
	sizeBytes++;
	await assert.rejects(providerKeys(issuer), /responded with more than 1048576 bytes/);
});
