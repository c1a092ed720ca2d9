import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idempotencyKeyOf, targetOf } from './request-traits.ts';

test('a request for an access token counts as no POST, whatever its URL', () => {
	const request = new Request('https://bank.example/anmeldung', { method: 'POST' });
	for (const body of [
		'grant_type=password',
		'a=1&grant_type=password',
		'{"grant_type": "password"}',
	])
		assert.equal(targetOf(request, body), 'OAuth https://bank.example/anmeldung');
	assert.equal(targetOf(request, 'old_grant_type=1'), 'POST https://bank.example/anmeldung');
});

test('an idempotency key is found in the headers and the bodies of common providers', () => {
	for (const name of ['Idempotency-Key', 'X-Idempotency-Key', 'PayPal-Request-Id'])
		assert.equal(idempotencyKeyOf(new Headers({ [name]: 'k1' })), 'k1', name);
	const bodies = [
		'{"amount":1,"idempotency_key":"k1"}',
		'{ "ClientToken": "k1" }',
		'amount=1&idempotencyKey=k1&currency=EUR',
	];
	for (const body of bodies) assert.equal(idempotencyKeyOf(new Headers(), body), 'k1', body);
});

test('an id for tracing, a counter, a credential and an empty key are no keys', () => {
	for (const name of ['X-Request-Id', 'Idempotency-Attempt'])
		assert.equal(idempotencyKeyOf(new Headers({ [name]: 'k1' })), undefined, name);
	for (const body of [
		'{"reference":"k1"}',
		'{"client_token":"k1"}',
		'{"idempotency_key":""}',
		'{"idempotency_key":null}',
	])
		assert.equal(idempotencyKeyOf(new Headers(), body), undefined, body);
});

test('only a GraphQL query is no POST', () => {
	const request = new Request('https://api.example/graphql', { method: 'POST' });
	const methodOf = (body: unknown) => targetOf(request, JSON.stringify(body)).split(' ')[0];
	assert.equal(methodOf({ query: 'query Me { me { id } }' }), 'GraphQL');
	assert.equal(methodOf({ query: '{ me { id } }' }), 'GraphQL');
	assert.equal(methodOf({ query: 'mutation { pay }' }), 'POST');
	assert.equal(methodOf({ query: 'query A { me } mutation B { pay }' }), 'POST');
	assert.equal(methodOf({ query: 'insert into payments values (1)' }), 'POST');
	assert.equal(methodOf(null), 'POST');
	assert.equal(methodOf(undefined), 'POST');
});
