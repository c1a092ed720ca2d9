import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { ExternalApiOptions } from '@flotilla/gateway/external';
import { simulate } from '@flotilla/simulator';
import { app, contract, service } from 'flotilla';
import { adminClient, JobsAdmin } from 'flotilla/admin';
import { run } from 'flotilla/run';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { openApp } from '../gateway/testing-library.ts';
import { Bank, Billing, billingApp } from './testing-billing.ts';
import { httpServer } from './testing-peers.ts';

const order = { order: 'a' };
const FAILED = 'FLOTILLA_EXTERNAL_FAILED';

async function open(respond: Parameters<typeof httpServer>[0], options?: ExternalApiOptions) {
	const opened = new AsyncDisposableStack();
	const server = opened.use(await httpServer(respond));
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'external-')));
	const settings = { bank: { url: server.url, token: 'secret' } };
	const fleet = opened.use(
		await run(billingApp(options), { dataDir, settings, logLevel: 'error' }),
	);
	return Object.assign(opened, {
		server,
		fleet,
		requests: server.requests,
		bank: fleet.client(Bank),
		billing: fleet.client(Billing),
	});
}

test('a request has the token and the trace, and no defaults', async () => {
	await using api = await open((response) => response.end());
	await api.bank.notify(order);
	assert.partialDeepStrictEqual(api.requests, [
		{ line: 'POST /notices', body: '{"order":"a"}', headers: { 'x-key': 'secret' } },
	]);
	assert.match(String(api.requests[0]?.headers.traceparent), /^00-/);
	assert.doesNotMatch(JSON.stringify(await api.fleet.health()), /bank/);
});

test('the gateway does not serve an external API, and the start needs its URL', async () => {
	await assert.rejects(openApp(billingApp()), /BANK_URL/);
	await using served = await openApp(billingApp({ url: 'http://127.0.0.1:1' }));
	assert.equal((await served.send('GET /rate')).status, 404);
});

test('a process that does not need an API says why it has no client', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'external-'));
	const idle = service(contract('idle', { version: 1 }), {}, () => ({}));
	await using fleet = await run(app('idle', [idle, ...billingApp().externalApis]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	assert.throws(
		() => fleet.client(Bank),
		/No service of this process needs the external API 'bank'/,
	);
});

const faults: Record<string, (response: ServerResponse) => unknown> = {
	'a lost connection': (response) => response.destroy(),
	'half of a response': (response) => response.write('{', () => response.destroy()),
	'the status 503': (response) => response.writeHead(503).end(),
};
for (const [name, fail] of Object.entries(faults)) {
	test(`after ${name}, only queries and deduplicated commands are retried`, async () => {
		await using api = await open((response, number) =>
			number % 2 === 1 ? fail(response) : response.end('{"rate":2}'),
		);
		assert.deepEqual(await api.bank.rate(), { rate: 2 });
		await api.bank.charge(order);
		const [first, second] = api.requests.slice(2).map(({ headers }) => headers['idempotency-key']);
		assert.ok(first !== undefined && first === second);
		await assert.rejects(api.billing.notify(order), { code: FAILED, effect: 'unknown' });
		assert.equal(api.requests.length, 5);
	});
}

test('an error says whether any attempt may have taken effect', async () => {
	await using api = await open((response, number) =>
		response
			.writeHead([400, 500, 400, 409, 302][number - 1] ?? 0, { connection: 'close' })
			.end('no'),
	);
	const details = { status: 400, body: 'no', operation: 'bank@1/charge' };
	await assert.rejects(api.bank.charge(order), {
		code: 'FLOTILLA_EXTERNAL_REJECTED',
		effect: 'none',
		details,
	});
	await assert.rejects(api.bank.charge(order), {
		code: 'FLOTILLA_EXTERNAL_REJECTED',
		effect: 'unknown',
	});
	await assert.rejects(api.bank.charge(order), { code: 'declined' });
	await assert.rejects(api.bank.charge(order), {
		code: 'FLOTILLA_EXTERNAL_REJECTED',
		effect: 'unknown',
	});
	api.server[Symbol.dispose]();
	await assert.rejects(api.bank.notify(order), { code: FAILED, effect: 'none' });
});

test('a call gives up if the server asks for a longer delay than it has', async () => {
	await using api = await open((response) =>
		response.writeHead(429, { 'retry-after': '60' }).end(),
	);
	await assert.rejects(api.bank.charge(order), { code: FAILED, effect: 'none' });
	assert.equal(api.requests.length, 1);
});

test('a silent server fills the bulkhead until the deadline aborts its request', async () => {
	const closed = Promise.withResolvers<unknown>();
	await using api = await open((response) => closed.resolve(once(response, 'close')), {
		concurrency: 1,
	});
	const slow = assert.rejects(api.bank.notify(order, { timeoutMs: 2_000 }), {
		code: 'FLOTILLA_DEADLINE_EXCEEDED',
		effect: 'unknown',
	});
	await assert.rejects(api.bank.notify(order), { code: 'FLOTILLA_OVERLOADED', effect: 'none' });
	await Promise.all([slow, closed.promise]);
});

test('failures open the breaker, and rejections do not', async () => {
	for (const [status, isOpen] of [
		[500, true],
		[400, false],
	] as const) {
		await using api = await open((response) => response.writeHead(status).end());
		for (let calls = 0; calls < 40; calls++) await assert.rejects(api.bank.notify(order));
		assert.equal(api.requests.length < 40, isOpen);
	}
});

test('a response that breaks the contract or the limit is not retried', async () => {
	const bodies = ['{"rate":"2"}', '<html>', `{"rate":2}${' '.repeat(100)}`];
	await using api = await open((response, number) => response.end(bodies[number - 1]), {
		responseBytes: 100,
	});
	for (const _ of bodies)
		await assert.rejects(api.bank.rate(), { code: 'FLOTILLA_OUTPUT_INVALID' });
	assert.equal(api.requests.length, 3);
});

test('server-sent events are a stream', async () => {
	await using api = await open((response) =>
		response
			.setHeader('content-type', 'text/event-stream')
			.end('data: {"rate":1}\n\ndata: {"rate":2}\n\n'),
	);
	assert.deepEqual(await Readable.from(api.billing.rates()).toArray(), [{ rate: 1 }, { rate: 2 }]);
});

const appUrl = import.meta.resolve('./testing-billing.ts');

test('under faults, jobs and sagas charge once, and a command without a key is never repeated', async () => {
	for (let seed = 1; seed <= 4; seed++) {
		let notices = 0;
		const { failures } = await simulate(
			appUrl,
			{ seed, expectedErrors: [/together|ATOMIC/] },
			async (world) => {
				const charged: string[] = [];
				const bank = world.double(Bank, {
					charge: ({ order }) => void charged.push(order),
					notify: () => {
						// The response gets lost.
						if (++notices > 1) return;
						const { rejoin } = world.faults.partition([bank.machine], world.instances('billing'));
						void world.sleep(15_000).then(rejoin);
					},
					async *rates() {
						yield* [{ rate: 1 }, { rate: 2 }];
					},
				});
				const billing = world.client(Billing);
				await world.times(10, async (number) => {
					const input = { order: `${number}` };
					await world.retry(() =>
						billing[number % 2 ? 'later' : 'inSteps'](input, { idempotencyKey: input.order }),
					);
				});
				await assert.rejects(
					world.retry(() => billing.notify(order, { idempotencyKey: 'a' })),
					{ code: 'FLOTILLA_EXTERNAL_IN_DOUBT', effect: 'unknown' },
				);
				await world.healed();
				await assert.rejects(billing.together(order));
				assert.equal((await world.retry(() => Readable.from(billing.rates()).toArray())).length, 2);
				world.eventually(
					'each order is charged once',
					() => charged.toSorted().join('') === '0123456789',
				);
			},
		);
		assert.deepEqual(failures, []);
		assert.ok(notices <= 1);
	}
});

test('a generated workload needs no double, and a scenario learns how to add one', async () => {
	assert.deepEqual(
		(await simulate(appUrl, { seed: 1 }, (world) => world.runWorkload({ calls: 30 }))).failures,
		[],
	);
	const { failures } = await simulate(
		appUrl,
		{ seed: 1 },
		async (world) => void (await world.retry(() => world.client(Billing).rate())),
	);
	assert.match(failures[0]?.message ?? '', /world\.double\(Bank, /);
});

test('a declared error after a lost response does not claim that nothing has happened', async () => {
	await using api = await open((response, number) =>
		number === 1 ? response.destroy() : response.writeHead(409).end(),
	);
	await assert.rejects(api.bank.charge(order), { code: FAILED, effect: 'unknown' });
});

test('a job does not repeat a command without a key whose response breaks the contract', async () => {
	await using api = await open((response) => response.end('{"rate":"2"}'));
	await api.billing.bookLater(order);
	await eventually(async () =>
		assert.equal((await adminClient(JobsAdmin, api.fleet).list({})).items[0]?.state, 'failed'),
	);
	assert.equal(api.requests.length, 1);
});

test('an integer in a response is never rounded', async () => {
	await using api = await open((response) => response.end('{"rate":9007199254740993}'));
	await assert.rejects(api.bank.rate(), /received string/);
});
