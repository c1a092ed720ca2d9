import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sku } from '@shop/contracts';
import { catalogue } from './catalogue.ts';

test('the catalogue has at least 200 products, each with a unique sku and name', () => {
	assert.ok(catalogue.length >= 200);
	assert.equal(new Set(catalogue.map(({ sku }) => sku)).size, catalogue.length);
	assert.equal(new Set(catalogue.map(({ name }) => name)).size, catalogue.length);
	for (const { sku } of catalogue) Sku.parse(sku);
});

test('the catalogue has products to see a decline and an empty shelf with', () => {
	assert.ok(catalogue.some(({ priceMinor, onHand }) => priceMinor > 100_000 && onHand >= 10));
	assert.ok(catalogue.some(({ priceMinor, onHand }) => priceMinor <= 20_000 && onHand <= 3));
});

test('every product has a sentence about it', () => {
	for (const { sku, description } of catalogue)
		assert.match(description, /^[A-Z0-9].{10,110}\.$/, sku);
});
