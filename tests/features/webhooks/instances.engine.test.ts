import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { emptyDatabase, noPostgres as skip } from '../orm/empty-database.ts';
import { finished, listen, outcomesOf, runShop } from './running-shop.ts';

test('two instances on PostgreSQL deliver, replay and prune one log', { skip }, async () => {
	await using database = await emptyDatabase();
	const seen = new Set<string | string[] | undefined>();
	using customer = await listen((response) => {
		const id = response.req.headers['webhook-id'];
		response.writeHead(seen.has(id) ? 200 : 503).end('\0');
		seen.add(id);
	});
	const options = { retryDelaysMs: [0], deliveriesPerEndpoint: 5 };
	const place = () => ({ databases: postgres({ url: database.url, layout: 'schema' }) });
	await using one = await runShop(options, place());
	await using two = await runShop(options, place());
	const { id: endpointId } = await one.hooks.createEndpoint({ url: customer.url });
	await two.hooks.rotateSecret({ endpointId });
	await Promise.all(
		Array.from({ length: 12 }, (_, n) => (n % 2 === 0 ? one : two).orders.confirm({ id: `${n}` })),
	);
	const delivered = await finished(two.hooks, endpointId, 12);
	assert.deepEqual(delivered.map(outcomesOf), Array(12).fill([503, 200]));
	assert.equal(customer.requests.length, 24);

	await one.hooks.updateEndpoint({ endpointId, isEnabled: false });
	const { messageId } = await one.hooks.send({ type: 'ping', data: {} });
	await two.hooks.updateEndpoint({ endpointId, isEnabled: true });
	assert.deepEqual(await two.hooks.replayFailed({ endpointId }), { count: 1, hasMore: false });
	await finished(one.hooks, endpointId, 13);
	await one.hooks.sweep();
	const [newest] = await finished(one.hooks, endpointId, 5);
	assert.partialDeepStrictEqual(newest, { messageId, state: 'succeeded' });
});
