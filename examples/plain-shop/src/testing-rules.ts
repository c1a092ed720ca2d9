import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Config, serve } from '@flotilla/server';
import { httpClient } from 'flotilla/client';
import config from '../flotilla.config.ts';
import app from './app.ts';
import { Orders, Payments, Products, Users } from './contracts.ts';

/** Starts the shop with its gateway, and checks its rules over HTTP. */
export async function checkRules(t: TestContext, databases?: Config['databases']): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'plain-shop-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const server = opened.use(
		await serve({ ...config, app, dataDir, databases, port: 0, logLevel: 'error' }),
	);
	const baseUrl = server.gateway?.url ?? '';
	const users = httpClient(Users, { baseUrl });
	const signIn = async (email: string) => {
		const login = { email, password: 'analytical engine' };
		await users.register({ ...login, name: 'Somebody' });
		const { token } = await users.signIn(login);
		return httpClient(Orders, { baseUrl, token: () => token });
	};
	const [ada, grace] = [await signIn('ada@example.com'), await signIn('grace@example.com')];
	const products = server.fleet.client(Products);
	const reserved = async (sku: string) => (await products.stock({ sku })).reserved;
	const cash = async () => (await server.fleet.client(Payments).ledger()).accounts[0]?.balanceMinor;
	const order = (sku: string, quantity: number) =>
		ada.place({ lines: [{ sku, quantity }] }, { awaitOutcomeMs: 30_000 });

	await t.test('an email address registers once, and signs in only with its password', async () => {
		const login = { email: 'ADA@example.com', password: 'another password' };
		await assert.rejects(users.register({ ...login, name: 'Ada' }), { code: 'emailTaken' });
		await assert.rejects(users.signIn(login), { code: 'wrongCredentials' });
	});

	await t.test('the search finds products by words, page by page', async () => {
		const first = await products.search({ query: 'coffee ESPRESSO', limit: 1 });
		const second = await products.search({ query: 'coffee ESPRESSO', cursor: first.nextCursor });
		const skus = [...first.items, ...second.items].map(({ sku }) => sku);
		assert.deepEqual([skus, second.nextCursor], [['BEANS', 'MACHINE'], undefined]);
	});

	await t.test('an order is charged once, and a cancellation undoes it', async () => {
		const line = { sku: 'BEANS', quantity: 1 };
		const options = { idempotencyKey: 'once', awaitOutcomeMs: 30_000 };
		const { id, status } = await ada.place({ lines: [line, line] }, options);
		assert.equal((await ada.place({ lines: [line, line] }, options)).id, id);
		assert.deepEqual([status, await reserved('BEANS'), await cash()], ['confirmed', 2, 3_780]);
		await assert.rejects(grace.cancel({ id }), { code: 'notFound' });
		assert.equal((await ada.cancel({ id })).status, 'cancelled');
		await until(async () => (await reserved('BEANS')) === 0 && (await cash()) === 0);
	});

	await t.test('a declined payment rejects the order and releases its stock', async () => {
		const { id, status, reason } = await order('MACHINE', 1);
		assert.deepEqual([status, reason], ['rejected', 'declined']);
		await assert.rejects(ada.cancel({ id }), { code: 'notCancellable' });
		await until(async () => (await reserved('MACHINE')) === 0);
	});

	await t.test('concurrent orders never reserve more than the stock', async () => {
		const placed = await Promise.all(Array.from({ length: 8 }, () => order('GRINDER', 1)));
		assert.equal(placed.filter(({ status }) => status === 'confirmed').length, 5);
		assert.equal(placed.filter(({ reason }) => reason === 'outOfStock').length, 3);
		assert.deepEqual([await reserved('GRINDER'), await cash()], [5, 5 * 7_900]);
		await assert.rejects(order('NOTHING', 1), { code: 'unknownProduct' });
	});

	await t.test(
		'stock is adjusted only from its current version, and not below what is reserved',
		async () => {
			const { sku, version } = await products.stock({ sku: 'GRINDER' });
			await assert.rejects(products.adjustStock({ sku, version, onHand: 4 }), {
				code: 'belowReserved',
			});
			assert.equal((await products.adjustStock({ sku, version, onHand: 6 })).onHand, 6);
			await assert.rejects(products.adjustStock({ sku, version, onHand: 7 }), { code: 'stale' });
		},
	);

	await t.test('customers list their own orders, page by page', async () => {
		const first = await ada.list({ limit: 6 });
		const second = await ada.list({ cursor: first.nextCursor });
		assert.equal(new Set([...first.items, ...second.items].map(({ id }) => id)).size, 10);
		assert.deepEqual((await grace.list({})).items, []);
		await assert.rejects(ada.list({ cursor: 'AAAA' }), { code: 'invalidCursor' });
	});
}

/** Polls, because refunds and releases emit no event to wait for. */
async function until(holds: () => Promise<boolean>): Promise<void> {
	const deadline = AbortSignal.timeout(30_000);
	while (!(await holds())) {
		deadline.throwIfAborted();
		await new Promise(setImmediate);
	}
}
