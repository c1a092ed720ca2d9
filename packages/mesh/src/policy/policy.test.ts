import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import { z } from 'zod';
import { decide, decideVouched, mayConnect } from './decide.ts';
import { checkedServices } from './names.ts';
import { mesh } from './policy.ts';

const domain = 'shop.internal';
const policy = mesh({
	domain,
	allow: [
		{ from: 'gateway', to: '*' },
		{ from: 'orders', to: 'products', operations: ['quote'] },
		{ from: 'orders', to: 'products', operations: ['reserve'], vouches: true },
		{ from: '*', to: 'orders', events: true },
	],
});

test('a call needs a rule for its caller, its callee and its operation', () => {
	for (const [from, to, operation, expected] of [
		['gateway', 'users', 'get', 'allowed'],
		['gateway', 'users', ':events', 'allowed'],
		['orders', 'products', 'quote', 'allowed'],
		['orders', 'products', 'get', 'denied'],
		['orders', 'products', ':events', 'denied'],
		['orders', 'products', '*', 'denied'],
		['users', 'products', 'quote', 'denied'],
		['users', 'orders', ':events', 'allowed'],
		['users', 'orders', 'events', 'denied'],
		['users', 'users', 'get', 'allowed'],
	] as const) {
		assert.equal(decide(policy, from, to, operation), expected, `${from} ${to} ${operation}`);
	}
	assert.equal(decide({ ...policy, enforce: false }, 'users', 'products', 'get'), 'wouldDeny');
});

test('a service vouches for principals only in the operations of a rule that says so', () => {
	assert.equal(decideVouched(policy, 'orders', 'products', 'reserve'), 'allowed');
	assert.equal(decideVouched(policy, 'orders', 'products', 'quote'), 'denied');
});

test('connections go both ways of a rule, but never to the gateway', () => {
	assert.ok(mayConnect(policy, 'users', 'orders') && mayConnect(policy, 'orders', 'users'));
	assert.ok(!mayConnect(policy, 'users', 'products') && !mayConnect(policy, 'users', 'gateway'));
});

test('a policy with a mistake is rejected with the nearest name', () => {
	const contracts = [contract('products', { version: 1, queries: { quote: { output: z.int() } } })];
	const check = (change: object) => checkedServices({ domain, allow: [], ...change }, contracts);
	const rule = { from: 'gateway', to: 'products' };
	const names = (length: number) => Array.from({ length }, (_, index) => `s${index}`);
	for (const [change, message] of [
		[{ allow: [{ ...rule, to: 'product' }] }, /allow\.0\.to: .*Did you mean 'products'/],
		[{ allow: [{ ...rule, from: 'gatway' }] }, /Did you mean 'gateway'/],
		[{ allow: [{ ...rule, operations: ['qoute'] }] }, /Did you mean 'quote'/],
		[{ allow: [{ ...rule, operation: ['quote'] }] }, /Did you mean 'operations'/],
		[{ allow: [{ ...rule, to: 'products.other.example' }] }, /without a domain/],
		[{ split: { products: { stable: 95, next: 4 } } }, /add up to 100/],
		[{ split: { prodcts: { stable: 100 } } }, /Did you mean 'products'/],
		[{ external: ['gateway'] }, /is a reserved name/],
		[{ allow: Array(10_001).fill(rule) }, /10000/],
		[{ external: names(1_000) }, /1001 services/],
	] as const) {
		assert.throws(() => check(change), { code: 'FLOTILLA_CONFIGURATION', message });
	}
	check({ allow: Array(10_000).fill(rule), external: names(999) });
});
