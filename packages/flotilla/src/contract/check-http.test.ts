import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from './contract.ts';
import type { HttpBinding } from './definition.ts';
import { openApiDocument } from './openapi.ts';

const User = z.object({ email: z.string(), nick: z.string().optional() });
const Fields = z.object({ id: z.string(), a: z.string(), user: User, maybe: User.nullable() });

function describe(binding: Partial<HttpBinding>, shape: object = {}): void {
	const run = {
		input: Fields,
		output: Fields,
		auth: 'public',
		http: { route: 'POST /a/{id}', ...binding },
	} as const;
	const contracts = [contract('a', { version: 1, http: shape, commands: { run } })];
	openApiDocument({ title: '', version: '', contracts });
}

const bindings: readonly (readonly [Partial<HttpBinding>, RegExp])[] = [
	[{ route: 'POST /{id}{a}' }, /must be METHOD/],
	[{ route: 'POST /a//b' }, /must be METHOD/],
	[{ query: ['b'] }, /'b', which its input lacks/],
	[{ headers: { id: 'X-Id' } }, /'id' is bound to two places/],
	[{ route: 'GET /a', query: { a: 'id' } }, /two fields are bound to the query parameter 'id'/],
	[{ headers: { a: 'Content-Length' } }, /cannot be bound to the header/],
	[{ route: 'GET /a', body: 'user' }, /GET has no body/],
	[{ body: 'user', form: true }, /both `body` and `form`/],
	[{ limitAttemptsBy: 'email' }, /not a required input field/],
	[{ limitAttemptsBy: 'user.nick' }, /not a required input field/],
	[{ limitAttemptsBy: 'maybe.email' }, /not a required input field/],
	[{ responseHeaders: { b: 'X-B' } }, /'b', which its output lacks/],
	[{ responseHeaders: { a: 'x-a', id: 'X-A' } }, /two fields are bound to the header 'x-a'/],
	[{ responseHeaders: { a: 'Access-Control-Allow-Origin' } }, /cannot be bound/],
	[{ responseHeaders: { user: 'X-User' } }, /can only contain strings/],
	[{ responseHeaders: { a: 'Set-Cookie' } }, /must be optional/],
	[{ responseBody: 'user' }, /'id' would be lost/],
	[{ status: 304 }, /or one of 301/],
	[{ status: 303 }, /a redirect needs/],
];

for (const [binding, message] of bindings) {
	test(`the binding ${JSON.stringify(binding)} is rejected`, () => {
		assert.throws(() => describe(binding), { code: 'FLOTILLA_CONTRACT_INVALID', message });
	});
}

test('a mistake in the conventions of a contract is rejected by its name', () => {
	for (const shape of [
		{ prefix: 'api' },
		{ prefix: '/api/' },
		{ prefix: '/..' },
		{ version: 'header' },
		{ version: { header: 'a b' } },
		{ credentials: [] },
		{ credentials: { scheme: 'Token' } },
		{ credentials: [{ cookie: 'a', header: 'b' }] },
		{ unknownFields: 'strip' },
		{ trailingSlashes: 'ignore' },
	]) {
		assert.throws(() => describe({}, shape), {
			code: 'FLOTILLA_CONTRACT_INVALID',
			message: new RegExp(Object.keys(shape).join()),
		});
	}
});
