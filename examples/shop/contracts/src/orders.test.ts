import assert from 'node:assert/strict';
import { test } from 'node:test';
import { orderNumber } from './orders.ts';

test('orders of the same millisecond have different numbers', () => {
	assert.equal(orderNumber('0190f3a4-6f6a-7c3e-8b1d-1f2e3d4c5b6a'), '1F2E-3D4C-5B6A');
	assert.equal(orderNumber('0190f3a4-6f6a-7c3e-8b1d-000000000001'), '0000-0000-0001');
});
