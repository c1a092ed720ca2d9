import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Products } from '@shop/contracts';
import { httpClient } from 'flotilla/client';
import { type HttpResponse, openHttpShop } from './testing-http.ts';

const oneBag = { lines: [{ sku: 'COF-001', quantity: 1 }] };
const tooDear = { lines: [{ sku: 'COF-011', quantity: 1 }] };

test('a customer registers, signs in, orders, and sees the order confirmed', async () => {
	await using shop = await openHttpShop();
	const ada = { email: 'ada@example.com', name: 'Ada', password: 'analytical engine' };
	const registered = await shop.ask('POST /v1/users', { body: ada });
	assert.equal(registered.status, 201);
	assert.deepEqual(registered.body, { id: registered.body.id, email: ada.email, name: 'Ada' });
	assert.equal((await shop.ask('POST /v1/users', { body: ada })).status, 409);
	const { email, password } = ada;
	const session = await shop.ask('POST /v1/sessions', { body: { email, password } });
	assert.equal(session.status, 201);
	assert.deepEqual(Object.keys(session.body), ['token']);
	const { token } = session.body;

	const placed = await shop.ask('POST /v1/orders', { token, body: oneBag });
	assert.equal(placed.status, 201);
	const { id, status, lines, total, createdAt, ...rest } = placed.body;
	assert.deepEqual(rest, {});
	assert.equal(status, 'confirmed');
	const price = { amountMinor: 1890, currency: 'EUR' };
	assert.deepEqual(lines, [{ sku: 'COF-001', quantity: 1, price }]);
	assert.deepEqual(total, price);
	assert.equal(new Date(createdAt).toISOString(), createdAt);
	assert.deepEqual((await shop.ask(`GET /v1/orders/${id}`, { token })).body, placed.body);
	const listed = await shop.ask('GET /v1/orders', { token });
	assert.deepEqual(listed.body, { items: [placed.body] });
});

test('a browser stays signed in by its cookie until it signs out', async () => {
	await using shop = await openHttpShop();
	const body = { email: 'ada@example.com', password: 'analytical engine' };
	await shop.ask('POST /v1/users', { body: { ...body, name: 'Ada' } });
	const cookieOf = ({ headers }: HttpResponse) => headers.get('set-cookie')?.split(';')[0] ?? '';
	const begun = await shop.ask('POST /v1/sessions', { body });
	const renewed = await shop.ask('POST /v1/sessions/renewal', {
		headers: { cookie: cookieOf(begun) },
	});
	assert.equal(renewed.status, 200);
	assert.equal((await shop.ask('GET /v1/orders', { token: renewed.body.token })).status, 200);
	const headers = { cookie: cookieOf(renewed) };
	assert.equal((await shop.ask('DELETE /v1/sessions', { headers })).status, 204);
	assert.deepEqual((await shop.ask('POST /v1/sessions/renewal', { headers })).body, {});
});

test('a sign-in that fails is 401 and says nothing about the address', async () => {
	await using shop = await openHttpShop();
	const body = { email: 'nobody@example.com', password: 'analytical engine' };
	const response = await shop.ask('POST /v1/sessions', { body });
	assert.equal(response.status, 401);
	assert.equal(response.body.code, 'wrongCredentials');
});

test('a hundred attackers who guess passwords do not keep customers from signing in', async () => {
	await using shop = await openHttpShop();
	const ada = { email: 'ada@example.com', password: 'analytical engine' };
	await shop.ask('POST /v1/users', { body: { ...ada, name: 'Ada' } });
	const guesses = Array.from({ length: 100 }, (_, index) => {
		const body = { email: `somebody-${index}@example.com`, password: 'password' };
		return shop.ask('POST /v1/sessions', { body });
	});
	const session = await shop.ask('POST /v1/sessions', { body: ada });
	assert.equal(session.status, 201);
	const rejected = (await Promise.all(guesses)).filter(({ status }) => status === 429);
	// Twenty attempts a minute are allowed.
	assert.ok(rejected.length > 60, `${rejected.length}`);
});

test('the gateway waits for a decision as long as the client prefers', async () => {
	await using shop = await openHttpShop();
	const token = await shop.newToken();
	const headers = { prefer: 'wait=0', 'idempotency-key': 'k1' };
	const early = await shop.ask('POST /v1/orders', { token, body: oneBag, headers });
	assert.equal(early.status, 201);
	const late = await shop.ask('POST /v1/orders', {
		token,
		body: oneBag,
		headers: { ...headers, prefer: 'wait=10' },
	});
	assert.equal(late.status, 201);
	assert.deepEqual(late.body, { ...early.body, status: 'confirmed' });
});

for (const checkout of ['events', 'saga'] as const) {
	test(`checkout by ${checkout}: an order that is declined or out of stock is an order, not an error`, async () => {
		await using shop = await openHttpShop({ checkout });
		const token = await shop.newToken();
		const outcomeOf = async (body: object) => {
			const response = await shop.ask('POST /v1/orders', { token, body });
			assert.equal(response.status, 201);
			return response.body.reason ?? response.body.status;
		};
		assert.equal(await outcomeOf(oneBag), 'confirmed');
		assert.equal(await outcomeOf(tooDear), 'declined');
		assert.equal(await outcomeOf({ lines: [{ sku: 'TEA-011', quantity: 4 }] }), 'outOfStock');
	});
}

test('the limit above which payments are declined is a setting', async () => {
	await using shop = await openHttpShop({ declineAboveMinor: 1_000_000 });
	const token = await shop.newToken();
	const response = await shop.ask('POST /v1/orders', { token, body: tooDear });
	assert.equal(response.body.status, 'confirmed');
});

test('a confirmed order can be cancelled, a rejected one is a conflict', async () => {
	await using shop = await openHttpShop();
	const token = await shop.newToken();
	const { body: order } = await shop.ask('POST /v1/orders', { token, body: oneBag });
	const cancelled = await shop.ask(`POST /v1/orders/${order.id}/cancel`, { token });
	assert.equal(cancelled.status, 200);
	assert.deepEqual(cancelled.body, { ...order, status: 'cancelled' });
	assert.equal((await shop.ask(`POST /v1/orders/${order.id}/cancel`, { token })).status, 200);

	const { body: rejected } = await shop.ask('POST /v1/orders', { token, body: tooDear });
	const denied = await shop.ask(`POST /v1/orders/${rejected.id}/cancel`, { token });
	assert.equal(denied.status, 409);
	assert.equal(denied.body.code, 'notCancellable');
	assert.deepEqual(denied.body.data, { id: rejected.id, status: 'rejected' });
});

test('the response depends on the caller: 401, 403 and 404', async () => {
	await using shop = await openHttpShop();
	const token = await shop.newToken();
	const otherUser = await shop.newToken();
	const { body: order } = await shop.ask('POST /v1/orders', { token, body: oneBag });
	const status = async (route: string, who?: string): Promise<number> =>
		(await shop.ask(route, who === undefined ? {} : { token: who })).status;

	assert.equal(await status('GET /v1/orders'), 401);
	assert.equal(await status('GET /v1/orders', 'no.valid.token'), 401);
	assert.equal(await status(`GET /v1/orders/${order.id}`, otherUser), 404);
	assert.equal(await status(`POST /v1/orders/${order.id}/cancel`, otherUser), 404);
	assert.equal(await status(`GET /v1/orders/${order.id}/events`, otherUser), 404);
	assert.equal(await status(`GET /v1/orders/${order.id}/timeline`, otherUser), 404);
	await shop.ask('PUT /v1/basket/COF-001', { token, body: { quantity: 1 } });
	const card = { token: shop.operatorToken, body: { amountMinor: 500 } };
	const { body: code } = await shop.ask('POST /v1/gift-cards', card);
	await shop.ask('POST /v1/wallet/gift-cards', { token, body: code });
	const query = `{ ordersList { items { id } } visitsBasket { lines { sku } } walletsGet { balance { amountMinor } } }`;
	const owned = async (who: string): Promise<number[]> => {
		const { data } = (await shop.ask('POST /graphql', { token: who, body: { query } })).body;
		const { ordersList, visitsBasket, walletsGet } = data;
		return [ordersList.items.length, visitsBasket.lines.length, walletsGet.balance.amountMinor];
	};
	assert.deepEqual(await owned(token), [1, 1, 500]);
	assert.deepEqual(await owned(otherUser), [0, 0, 0]);
	assert.equal((await shop.ask('POST /v1/gift-cards', { ...card, token })).status, 403);
	assert.equal(await status('GET /v1/orders/no-such-order', token), 404);
	assert.equal(await status('GET /v1/ledger', token), 403);
	assert.equal(await status('GET /v1/revenue', token), 403);
	assert.equal(await status('GET /v1/customers/ada/orders', token), 403);
	assert.equal(await status('GET /v1/products/COF-001/stock', token), 403);
	assert.equal(await status('GET /v1/orders', shop.operatorToken), 403);
	assert.equal(await status('GET /v1/ledger', shop.operatorToken), 200);
	assert.equal(await status('GET /v1/products/no-such-product'), 404);
});

test('a token with an unknown key before the first sign-in does not shut out the next one', async () => {
	await using shop = await openHttpShop();
	const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
	const forged = [part({ alg: 'EdDSA', kid: 'x' }), part({ iss: 'shop' }), 'AAAA'].join('.');
	assert.equal((await shop.ask('GET /v1/orders', { token: forged })).status, 401);
	const token = await shop.newToken();
	assert.equal((await shop.ask('GET /v1/orders', { token })).status, 200);
});

test('invalid orders are rejected with the names of the wrong fields, and nothing is written', async () => {
	await using shop = await openHttpShop();
	const token = await shop.newToken();
	const rejection = async (body: unknown): Promise<string> => {
		const response = await shop.ask('POST /v1/orders', { token, body });
		assert.equal(response.status, 422);
		return JSON.stringify(response.body);
	};
	const line = { sku: 'COF-001', quantity: 1 };
	assert.match(await rejection({}), /lines/);
	assert.match(await rejection({ lines: [] }), /lines/);
	assert.match(await rejection({ lines: Array(51).fill(line) }), /lines/);
	assert.match(await rejection({ lines: [{ ...line, quantity: 0 }] }), /quantity/);
	assert.match(await rejection({ lines: [{ ...line, quantity: 1_001 }] }), /quantity/);
	assert.match(await rejection({ lines: [{ ...line, quantity: 1.5 }] }), /quantity/);
	assert.match(await rejection({ lines: [{ ...line, colour: 'red' }] }), /colour/);
	assert.match(await rejection({ lines: [{ ...line, sku: 'no such sku' }] }), /sku/);
	assert.match(await rejection({ lines: [{ ...line, sku: 'NOPE' }] }), /unknownProduct.*NOPE/);
	assert.deepEqual((await shop.ask('GET /v1/orders', { token })).body, { items: [] });
});

test('products are found by words and read page by page', async () => {
	await using shop = await openHttpShop();
	const found = await shop.ask('GET /v1/products?query=moka%20pot&limit=5');
	assert.deepEqual(found.body.items, [
		{
			sku: 'COF-008',
			name: 'Moka pot, 6 cups',
			price: { amountMinor: 3290, currency: 'EUR' },
			available: 760,
			category: 'Coffee',
			description: 'Cast aluminium, a silicone seal, and the sound of breakfast.',
		},
	]);
	const skus: string[] = [];
	let cursor: string | undefined;
	do {
		const query = cursor === undefined ? '' : `&cursor=${cursor}`;
		const { body } = await shop.ask(`GET /v1/products?limit=100${query}`);
		skus.push(...body.items.map(({ sku }: { sku: string }) => sku));
		cursor = body.nextCursor;
	} while (cursor !== undefined);
	assert.ok(skus.length >= 200);
	assert.equal(new Set(skus).size, skus.length);
	for (const query of ['limit=0', 'limit=101', 'limit=x', 'cursor=!', 'colour=red']) {
		assert.equal((await shop.ask(`GET /v1/products?${query}`)).status, 422, query);
	}
});

test('categories have the number of their products, and narrow a search', async () => {
	await using shop = await openHttpShop();
	const { categories } = (await shop.ask('GET /v1/categories')).body;
	assert.equal(categories.length, 20);
	const tea = categories.find(({ name }: { name: string }) => name === 'Tea');
	const shelf = (await shop.ask(`GET ${tea.href}&limit=100`)).body;
	assert.equal(shelf.items.length, tea.products);
	assert.equal(shelf.nextCursor, undefined);
	for (const { sku } of shelf.items) assert.match(sku, /^TEA-/);
	const narrowed = (await shop.ask('GET /v1/products?category=Tea&query=set')).body.items;
	assert.deepEqual(
		narrowed.map(({ sku }: { sku: string }) => sku),
		['TEA-010'],
	);
	assert.deepEqual((await shop.ask('GET /v1/products?category=tea')).body, { items: [] });
});

test('customers can read the payment limit before they order', async () => {
	await using shop = await openHttpShop({ declineAboveMinor: 5_000 });
	const { body } = await shop.ask('GET /v2/payment-limit');
	assert.deepEqual(body, { limit: { amountMinor: 5_000, currency: 'EUR' } });
});

test('clients of an older version keep working, and learn of its sunset', async () => {
	await using shop = await openHttpShop();
	const token = shop.operatorToken;
	await shop.ask('POST /v1/orders', { token: await shop.newToken(), body: oneBag });
	const now = await shop.ask('GET /v2/ledger', { token });
	const cash = { name: 'cash', balance: { amountMinor: 1890, currency: 'EUR' } };
	assert.deepEqual(now.body.accounts[0], cash);
	assert.equal(now.headers.get('deprecation'), null);
	const old = await shop.ask('GET /v1/ledger', { token });
	assert.deepEqual(old.body.accounts[0], { name: 'cash', balanceMinor: 1890, currency: 'EUR' });
	assert.deepEqual(
		['deprecation', 'sunset', 'link'].map((name) => old.headers.get(name)),
		['@1796083200', 'Wed, 01 Dec 2027 00:00:00 GMT', '</docs>; rel="deprecation"'],
	);
});

test('an invalid registration gets a readable message for each field', async () => {
	await using shop = await openHttpShop();
	const body = { email: 'ada', name: ' ', password: 'short' };
	const response = await shop.ask('POST /v1/users', { body });
	assert.equal(response.status, 422);
	assert.deepEqual(response.body.errors, [
		{ path: '/email', message: 'must be an address such as ada@example.com' },
		{ path: '/name', message: 'must not be blank' },
		{ path: '/password', message: 'must have at least 8 characters' },
	]);
});

test('the operator corrects the stock that has been seen, and sees the ledger', async () => {
	await using shop = await openHttpShop();
	const token = shop.operatorToken;
	const seen = await shop.ask('GET /v1/products/COF-001/stock', { token });
	const seenTag = seen.headers.get('etag') ?? '';
	assert.equal(seenTag, `"${seen.body.version}"`);
	const put = (body: object, ifMatch?: string) =>
		shop.ask('PUT /v1/products/COF-001/stock', {
			token,
			body,
			headers: ifMatch === undefined ? {} : { 'if-match': ifMatch },
		});
	const blind = await put({ onHand: 7 });
	assert.deepEqual([blind.status, blind.body.code], [428, 'FLOTILLA_IF_MATCH_MISSING']);
	assert.equal((await put({ onHand: 7 }, 'yesterday')).status, 400);
	assert.equal((await put({ onHand: 7, version: seen.body.version }, seenTag)).status, 422);
	const adjusted = await put({ onHand: 7 }, seenTag);
	assert.deepEqual([adjusted.status, adjusted.body.onHand], [200, 7]);
	const late = await put({ onHand: 8 }, `W/${seenTag}`);
	assert.deepEqual([late.status, late.body.code, late.body.data.onHand], [412, 'stale', 7]);
	assert.equal(late.headers.get('etag'), adjusted.headers.get('etag'));

	const products = httpClient(Products, { baseUrl: shop.url, token: () => token });
	const { version } = late.body.data;
	assert.equal((await products.adjustStock({ sku: 'COF-001', onHand: 8, version })).onHand, 8);
	const stale = await products.try.adjustStock({ sku: 'COF-001', onHand: 9, version });
	assert.ok(!stale.ok && stale.error.code === 'stale' && stale.error.data.onHand === 8);

	await shop.ask('POST /v1/orders', { token: await shop.newToken(), body: oneBag });
	const { body: ledger } = await shop.ask('GET /v1/ledger', { token });
	assert.deepEqual(ledger, {
		accounts: [
			{ name: 'cash', balanceMinor: 1890, currency: 'EUR' },
			{ name: 'sales', balanceMinor: -1890, currency: 'EUR' },
		],
	});
});

test('an order can be watched until nothing can change any more', async () => {
	await using shop = await openHttpShop();
	const token = await shop.newToken();
	const { body: order } = await shop.ask('POST /v1/orders', { token, body: tooDear });
	const { body: events } = await shop.ask(`GET /v1/orders/${order.id}/events`, { token });
	const last = /data: (.*)\n\n$/.exec(events)?.[1] ?? '';
	assert.deepEqual(JSON.parse(last), order);
});

test('the storefront is at every address that is not of the interface', async () => {
	await using shop = await openHttpShop();
	const headers = { accept: 'text/html' };
	for (const path of ['/', '/products/COF-008', '/orders/7', '/basket?x=1']) {
		const page = await shop.ask(`GET ${path}`, { headers });
		assert.equal(page.status, 200, path);
		assert.match(page.headers.get('content-type') ?? '', /^text\/html/);
		assert.match(page.headers.get('content-security-policy') ?? '', /default-src 'self'/);
		assert.match(page.body, /<title>Quayside<\/title>/);
	}
	const unknown = await shop.ask('GET /v1/nothing', { headers });
	assert.equal(unknown.status, 404);
	assert.equal(unknown.body.code, 'FLOTILLA_ROUTE_UNKNOWN');
});

test('the public interface matches its OpenAPI document', async () => {
	await using shop = await openHttpShop();
	const { body } = await shop.ask('GET /openapi.json');
	const routes = Object.entries(body.paths as Record<string, object>).flatMap(([path, methods]) =>
		Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
	);
	assert.deepEqual(routes.toSorted(), [
		'DELETE /v1/sessions',
		'GET /v1/basket',
		'GET /v1/categories',
		'GET /v1/customers/{userId}/orders',
		'GET /v1/keys',
		'GET /v1/ledger',
		'GET /v1/orders',
		'GET /v1/orders/{id}',
		'GET /v1/orders/{id}/events',
		'GET /v1/orders/{id}/payment',
		'GET /v1/orders/{id}/timeline',
		'GET /v1/payment-limit',
		'GET /v1/popular-products',
		'GET /v1/products',
		'GET /v1/products/{sku}',
		'GET /v1/products/{sku}/stock',
		'GET /v1/revenue',
		'GET /v1/wallet',
		'GET /v2/ledger',
		'GET /v2/payment-limit',
		'POST /v1/cash-reports',
		'POST /v1/gift-cards',
		'POST /v1/orders',
		'POST /v1/orders/{id}/cancel',
		'POST /v1/products/{sku}/views',
		'POST /v1/sessions',
		'POST /v1/sessions/renewal',
		'POST /v1/users',
		'POST /v1/wallet/gift-cards',
		'PUT /v1/basket/{sku}',
		'PUT /v1/products/{sku}/stock',
	]);
	assert.equal((await shop.ask('GET /health/live')).status, 200);
	assert.equal((await shop.ask('GET /health/ready')).status, 200);
	assert.equal((await shop.ask('GET /metrics')).status, 404);
	const { body: keys } = await shop.ask('GET /v1/keys');
	assert.equal(keys.keys.length, 1);
	assert.equal('d' in keys.keys[0], false, 'the private part stays at home');
});
