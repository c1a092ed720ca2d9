import assert from 'node:assert/strict';
import { test } from 'node:test';
import { euros } from '@shop/contracts';
import { parseBasket, pieces, quantityOf, without, withQuantity } from './basket.ts';

const tea = { sku: 'TEA-001', name: 'Assam', price: euros(990), available: 7 };
const pot = { sku: 'COF-008', name: 'Moka pot', price: euros(3290), available: 3 };

test('a basket has one line for each product', () => {
	const basket = withQuantity(withQuantity(withQuantity([], tea, 3), pot, 1), tea, 2);
	assert.deepEqual(basket, [
		{ product: tea, quantity: 2 },
		{ product: pot, quantity: 1 },
	]);
	assert.equal(pieces(basket), 3);
	assert.equal(quantityOf(withQuantity(basket, tea, 0), tea.sku), 0);
	assert.equal(quantityOf(withQuantity(basket, tea, 1_001), tea.sku), 1_000);
});

test('a changed price replaces the old one', () => {
	const cheaper = { ...tea, price: euros(900) };
	assert.deepEqual(withQuantity(withQuantity([], tea, 1), cheaper, 1), [
		{ product: cheaper, quantity: 1 },
	]);
});

test('an order takes its products out of the basket, and leaves what was added in the meantime', () => {
	const basket = withQuantity(withQuantity([], tea, 5), pot, 1);
	const ordered = [
		{ sku: tea.sku, quantity: 3, price: tea.price },
		{ sku: pot.sku, quantity: 1, price: pot.price },
		{ sku: 'GONE', quantity: 1, price: pot.price },
	];
	assert.deepEqual(without(basket, ordered), [{ product: tea, quantity: 2 }]);
});

test('a stored basket is read back, without the lines of other versions of the page', () => {
	const basket = withQuantity([], tea, 5);
	assert.deepEqual(parseBasket(JSON.stringify(basket)), basket);
	const old = { sku: tea.sku, name: tea.name, priceMinor: 990, quantity: 1 };
	assert.deepEqual(parseBasket(JSON.stringify([old, ...basket])), basket);
	for (const text of [null, '', '{}', '{', 'null', '"x"']) assert.deepEqual(parseBasket(text), []);
});
