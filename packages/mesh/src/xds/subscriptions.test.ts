import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignment, typeUrlOf } from './messages.ts';
import { Subscriptions } from './subscriptions.ts';

const request = { typeUrl: typeUrlOf(assignment), names: ['products'] };

/** A client that has accepted port 1 and rejected port 2. */
function rejecting() {
	const client = new Subscriptions();
	const send = (port: number): string | undefined => {
		const endpoints = new Map([['products', [{ host: '::1', port }]]]);
		return [...client.responses({ policy: { domain: 'a', allow: [] }, endpoints })][0]?.version;
	};
	client.take(request);
	const version = send(1) ?? '';
	send(2);
	client.take({ ...request, version, error: { message: 'no' } });
	return { client, send, version };
}

test('a rejected resource is not sent again, and the reason stays until the client accepts another', () => {
	const { client, send, version } = rejecting();
	assert.equal(send(2), undefined);
	client.take({ ...request, version });
	assert.equal(client.nack, 'ClusterLoadAssignment: no');
	client.take({ ...request, version: send(3) ?? '' });
	assert.equal(client.nack, undefined);
});

test('the reason ends when the client no longer wants the resource', () => {
	const { client, version } = rejecting();
	client.take({ ...request, names: [], version });
	assert.equal(client.nack, undefined);
});
