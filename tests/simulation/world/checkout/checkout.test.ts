import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, type Scenario, type SimulateOptions, simulate } from '@flotilla/simulator';
import { Checkout } from './app.ts';

const app = import.meta.resolve('./app.ts');
const run = (scenario: Scenario, options: Partial<SimulateOptions> = {}): Promise<Report> =>
	simulate(app, { seed: 1, instances: 1, faults: 'none', entries: 10_000, ...options }, scenario);

test('a fetch reaches the double of its origin, over the simulated network', async () => {
	const scenario: Scenario = async (world) => {
		world.double('https://pay.example', async (request) => {
			assert.equal(request.method, 'POST');
			assert.deepEqual(await request.json(), { minor: 1_200 });
			await world.sleep(1_000);
			return Response.json({ receipt: request.headers.get('idempotency-key') }, { status: 201 });
		});
		const startedMs = world.nowMs();
		assert.deepEqual(await world.client(Checkout).pay({ id: 'a' }), { receipt: 'a' });
		assert.ok(world.nowMs() - startedMs > 1_001);
	};
	const { failures, entries, traceHash } = await run(scenario);
	assert.deepEqual(failures, []);
	const texts = entries.map(({ text }) => text);
	assert.ok(texts.some((text) => /^checkout-1 → .*: POST https:\/\/pay\.example\/ch/.test(text)));
	assert.ok(texts.some((text) => /^https:\/\/pay.example → checkout-1 .*: 201 https/.test(text)));
	assert.equal((await run(scenario)).traceHash, traceHash);
});

test('a response may get lost after the double has done its work', async () => {
	let lost = 0;
	for (let seed = 1; seed <= 30 && lost === 0; seed++) {
		const charged: string[] = [];
		const { failures } = await run(
			async (world) => {
				world.double('https://pay.example', (request) => {
					charged.push(request.headers.get('idempotency-key') ?? '');
					return Response.json({ receipt: 'r' });
				});
				await world.times(100, async (id) => {
					await world.retry(() => world.client(Checkout).pay({ id: `${id}` }));
				});
			},
			{ seed, faults: ['network.reset'] },
		);
		assert.deepEqual(failures, []);
		lost += charged.length - new Set(charged).size;
	}
	assert.ok(lost > 0);
});

test('a server that is cut off responds to nobody, and a fetch ends with its signal', async () => {
	const { failures } = await run(async (world) => {
		world.double('https://pay.example', () => Response.json({ receipt: 'r' }));
		const cut = world.faults.partition(['checkout-1'], ['https://pay.example']);
		const checkout = world.client(Checkout);
		await assert.rejects(checkout.pay({ id: 'a' }));
		assert.ok(world.nowMs() > 5_000);
		cut.rejoin();
		assert.deepEqual(await checkout.pay({ id: 'b' }), { receipt: 'r' });
	});
	assert.deepEqual(failures, []);
});

test('an origin without a double is rejected, and the error says how to add one', async () => {
	const { failures } = await run(async (world) => {
		await world.client(Checkout).pay({ id: 'a' });
	});
	assert.equal(failures[0]?.kind, 'escape');
	assert.match(failures[0]?.message ?? '', /world\.double\('https:\/\/pay\.example', /);
});
