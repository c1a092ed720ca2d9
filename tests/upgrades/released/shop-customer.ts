// The customer whose order each release freezes. Only HTTP, so that it works with the shop of any commit.
import assert from 'node:assert/strict';
import { askAt, type HttpResponse } from '../../../examples/shop/app/src/testing-http.ts';

const ada = { email: 'ada@example.com', password: 'analytical engine' };

export async function register(url: string): Promise<void> {
	const { status } = await askAt(url, 'POST /v1/users', { body: { ...ada, name: 'Ada' } });
	assert.equal(status, 201);
}

/** Returns her token. */
export async function signIn(url: string): Promise<string> {
	return (await askAt(url, 'POST /v1/sessions', { body: ada })).body.token;
}

/** Orders two bags of coffee, and waits for the outcome. */
export function order(url: string, token: string, idempotencyKey: string): Promise<HttpResponse> {
	return askAt(url, 'POST /v1/orders', {
		token,
		headers: { 'idempotency-key': idempotencyKey },
		body: { lines: [{ sku: 'COF-002', quantity: 2 }] },
	});
}
