import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const FILES = {
	'app.ts': `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Id = z.object({ id: z.string() });
const Orders = contract('orders', {
	version: 1,
	queries: { get: { input: Id, output: Id, http: 'GET /orders/{id}', auth: 'user' } },
});
export default app('shop', [service(Orders, () => ({ queries: { get: (one) => one } }))]);
`,
	'flotilla.config.ts': `
import { proxy, route } from '@flotilla/gateway';
export default {
	grpc: true,
	rates: [
		{ by: 'address', requests: 1_200, perSeconds: 60 },
		{ by: 'principal', requests: 5, perSeconds: 1, operations: ['/erp/*'] },
	],
	routes: [
		proxy('/erp/*', { to: { 'http://10.0.0.9:3000': 95, 'http://10.0.0.10:3000': 5 }, auth: 'staff' }),
		route('GET /erp/own', { auth: 'public' }, () => new Response()),
	],
};
`,
};

test('a command shows the route, credentials, rate limits and target of a request', async () => {
	await inDirectory(FILES, async (directory) => {
		const run = (...args: readonly string[]) => flotilla(directory, 'route', ...args);
		const operation = await run('get', '/v1/orders/1?a=b');
		assert.equal(operation.stderr, '');
		assert.equal(
			operation.stdout,
			`Route        /v1/orders/{id}
Credentials  the scope 'user'
Rates        1200 requests in 60 seconds are allowed for each address
Target       orders@1/get
`,
		);
		const external = JSON.parse((await run('POST', '/erp/a', '--json')).stdout);
		assert.deepEqual(external, {
			route: '/erp/*',
			auth: 'staff',
			rates: [
				'1200 requests in 60 seconds are allowed for each address',
				'5 requests in 1 seconds are allowed for each principal',
			],
			targets: ['http://10.0.0.9:3000 (95 %)', 'http://10.0.0.10:3000 (5 %)'],
		});
		assert.match((await run('GET', '/erp/own')).stdout, /none, it is public[\s\S]*a function/);
		assert.match((await run('GET', '/erp/../a')).stdout, /Rejected +with 400/);
		assert.match((await run('POST', '/orders.v1.Orders/Get')).stdout, /Target +orders@1\/get/);
		const unknown = await run('GET', '/orders/1');
		assert.equal(unknown.code, 1);
		assert.match(unknown.stderr, /no route for GET \/orders\/1\. There is one for \/v1\/orders\/1/);
	});
});
