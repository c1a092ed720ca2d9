import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StatementSync } from 'node:sqlite';
import { test } from 'node:test';
import { serve } from '@flotilla/server';
import { httpClient } from 'flotilla/client';
import config from '../../examples/plain-shop/flotilla.config.ts';
import app from '../../examples/plain-shop/src/app.ts';
import { Users } from '../../examples/plain-shop/src/contracts.ts';

test('an order of the plain shop on SQLite reads its outcome once, and parses no event', async (t) => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'order-cost-'));
	await using server = await serve({
		...config,
		app,
		dataDir: data.path,
		port: 0,
		logLevel: 'error',
	});
	const baseUrl = server.gateway?.url ?? '';
	const users = httpClient(Users, { baseUrl });
	const login = { email: 'ada@example.com', password: 'analytical engine' };
	await users.register({ ...login, name: 'Ada' });
	const { token } = await users.signIn(login);
	const body = JSON.stringify({ lines: [{ sku: 'BEANS', quantity: 1 }] });
	const place = async (key: string): Promise<void> => {
		const headers = {
			authorization: `Bearer ${token}`,
			'content-type': 'application/json',
			'idempotency-key': key,
			prefer: 'wait=20',
		};
		const response = await fetch(`${baseUrl}/v1/orders`, { method: 'POST', headers, body });
		assert.match(await response.text(), /"status":"confirmed"/);
	};
	await place('warm-up');

	const parse = t.mock.method(JSON, 'parse');
	const spies = [
		t.mock.method(StatementSync.prototype, 'run'),
		t.mock.method(StatementSync.prototype, 'all'),
	];
	const statements = (pattern: RegExp): number =>
		spies
			.flatMap(({ mock }) => mock.calls.map((call) => (call.this as StatementSync).sourceSQL))
			.filter((text) => pattern.test(text)).length;
	const orders = 5;
	for (let count = 0; count < orders; count++) await place(`order-${count}`);
	assert.equal(statements(/from orders where id/), orders);
	// Timers move the cursors of subscribers.
	const counted = /^(?!\s*(begin|commit|savepoint|release|pragma))(?!.*flotilla_(readers|parked))/s;
	assert.ok(statements(counted) <= 22 * orders, `${statements(counted) / orders} statements`);
	const parsed = parse.mock.calls.map(({ arguments: [text] }) => text);
	assert.deepEqual(
		parsed.filter((text) => text.includes('"orderId"')),
		[],
	);
});
