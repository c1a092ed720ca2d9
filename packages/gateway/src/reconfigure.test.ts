import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientCertificates } from './credentials/client-certificates.ts';
import { route } from './custom-route.ts';
import type { GatewayRules } from './gateway.ts';
import { openTestGateway } from './testing-gateway.ts';

const saying = (number: number) =>
	route('GET /number', { auth: 'public' }, () => Response.json(number));
const user = { headers: { authorization: 'Bearer user-token-ada' } };

test('new rules count for new requests, and a request in progress ends as it began', async () => {
	await using gateway = await openTestGateway({ routes: [saying(1)] });
	const held = gateway.fetch('/v1/held/a', user);
	await gateway.handlers.begun('a');
	await gateway.gateway.reconfigure({ routes: [saying(2)], auth: async () => undefined });
	assert.equal(await (await gateway.fetch('/number')).json(), 2);
	assert.equal((await gateway.fetch('/v1/member', user)).status, 401);
	gateway.handlers.release('a');
	assert.equal((await held).status, 200);
});

test('one wrong rule keeps all others from taking over', async () => {
	await using gateway = await openTestGateway({ routes: [saying(1)] });
	const wrong: readonly GatewayRules[] = [
		{ routes: [saying(2), saying(3)] },
		{ rates: [{ by: 'address', requests: 0, perSeconds: 1 }] },
		{ trustedProxies: ['nobody'] },
		{ cors: { origins: ['*'] } },
		{ pages: [{ at: '/', directory: '/no/such/directory' }] },
		{ auth: clientCertificates({ authority: 'other.pem', scopes: {} }) },
	];
	for (const rules of wrong) {
		await assert.rejects(gateway.gateway.reconfigure({ routes: [saying(2)], ...rules }), {
			code: 'FLOTILLA_CONFIGURATION',
		});
		assert.equal(await (await gateway.fetch('/number')).json(), 1);
		assert.equal((await gateway.fetch('/v1/member', user)).status, 200);
	}
});

test('an unchanged rate keeps its counts, and a changed one resets them', async () => {
	const rules = (requests: number): GatewayRules => ({
		routes: [saying(1)],
		rates: [{ by: 'address', requests, perSeconds: 86_400, operations: ['GET /number'] }],
	});
	await using gateway = await openTestGateway();
	const statuses = [];
	for (const requests of [1, 1, 2, 2, 2]) {
		await gateway.gateway.reconfigure(rules(requests));
		statuses.push((await gateway.fetch('/number')).status);
	}
	assert.deepEqual(statuses, [200, 429, 200, 200, 429]);
});

test('changes under load take over in their order, and lose no request', async () => {
	await using gateway = await openTestGateway({ routes: [saying(0)] });
	const ask = async (): Promise<void> => {
		for (let last = 0; last !== 10;) {
			const number = Number(await (await gateway.fetch('/number')).text());
			assert.ok(number >= last, `${number} after ${last}`);
			last = number;
		}
	};
	// The rules with pages take longer to load than the next ones.
	const changes = Array.from({ length: 11 }, (_, number) =>
		gateway.gateway.reconfigure({
			routes: [saying(number)],
			docs: false,
			pages: number % 2 === 0 ? [] : [{ at: '/files', directory: `${import.meta.dirname}/http2` }],
		}),
	);
	await Promise.all([...changes, ask(), ask(), ask()]);
	assert.equal(await (await gateway.fetch('/number')).json(), 10);
});
