import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endToEndHeaders, forwardableHeaders, writableHeaders } from './header-filter.ts';

/** Every character that HTTP allows in a name besides letters, digits and `-`. */
const separators = [..."!#$%&'*+.^_`|~"];
const forgedNames = [
	...separators.map((mark) => `x${mark}forwarded${mark}user`),
	...separators.map((mark) => `x-forwarded${mark}tenant`),
	'x-forwarded-tenant',
	'x-user',
	'x-user-id',
	'x-userid',
	'x-authenticated-user',
	'x-auth-user',
	'x-tenant',
	'x-tenant-id',
	'x-http-method-override',
	'x-method-override',
	'x-ms-client-principal',
	'x-goog-authenticated-user-email',
	'x-amzn-oidc-identity',
	'client-cert',
	'client-ip',
	'x-envoy-original-path',
	'flotilla-peer',
];

const headersOf = (names: readonly string[]) =>
	Object.fromEntries(names.map((name) => [name, '1']));

test('no spelling of a header that claims an identity, a method or a path passes', () => {
	const given = headersOf([...forgedNames, 'x-own-1']);
	assert.deepEqual(
		forwardableHeaders(given, () => false),
		{ 'x-own-1': '1' },
	);
});

test('a trusted sender may make claims, but only in their unambiguous spelling', () => {
	const given = headersOf(['x-forwarded-user', 'x_forwarded_user', 'x.forwarded.user']);
	assert.deepEqual(
		forwardableHeaders(given, () => true),
		{ 'x-forwarded-user': '1' },
	);
});

test('the headers of one connection do not pass, and Connection cannot remove the length', () => {
	const hopByHop =
		'expect http2-settings keep-alive proxy proxy-authorization te trailer transfer-encoding upgrade x-hop';
	const given = {
		...headersOf([...hopByHop.split(' '), 'content-length', 'x-own']),
		connection: 'Keep-Alive, X-Hop ,Content-Length',
	};
	const expected = { 'content-length': '1', 'x-own': '1' };
	assert.deepEqual(endToEndHeaders(given), expected);
	assert.deepEqual(
		forwardableHeaders(given, () => true),
		expected,
	);
});

test('repeated response headers are joined, except cookies, and the length comes last', () => {
	const given = { 'content-length': '1', etag: ['a', 'a', 'b'], 'set-cookie': ['a=1', 'b=2'] };
	assert.deepEqual(Object.entries(writableHeaders(given)), [
		['etag', 'a, b'],
		['set-cookie', ['a=1', 'b=2']],
		['content-length', '1'],
	]);
});
