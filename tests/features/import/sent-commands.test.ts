import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { type AdminConnection, adminClient, JobsAdmin, SagasAdmin } from 'flotilla/admin';
import { Replay } from '../sagas/testing-replay.ts';
import { Bank } from './testing-billing.ts';
import { httpServer } from './testing-peers.ts';
import { Shop, tillApp, ways } from './testing-till.ts';

const order = { order: 'a' };
const succeed = (response: ServerResponse) => response.end('{"rate":2}');

/** The unfinished jobs and sagas. */
async function workOf(connection: AdminConnection) {
	const [jobs, sagas] = [adminClient(JobsAdmin, connection), adminClient(SagasAdmin, connection)];
	return [
		...(await jobs.list({})).items.map((job) => ({
			...job,
			retry: () => jobs.retry({ id: job.id }),
		})),
		...(await sagas.list({ open: true })).items.map((saga) => ({
			...saga,
			retry: () => sagas.retry({ id: saga.id }),
		})),
	];
}

async function start(
	replay: Replay,
	url: string,
	{ directory = 'data', booked = (_: number) => {} } = {},
) {
	const fleet = await replay.start(tillApp(booked), directory, { settings: { bank: { url } } });
	const shop = fleet.client(Shop);
	const work = () => replay.settled(workOf(fleet));
	return {
		shop,
		begin: (way: (typeof ways)[number]) => void shop[way](order).catch(() => {}),
		/** Waits until all work has ended or failed, and returns the failed work. */
		async rest() {
			for (;;) {
				const open = await work();
				if (open.every(({ state }) => state === 'failed')) return open;
				replay.clock.advance(20);
			}
		},
	};
}

for (const way of ways) {
	test(`${way}: a lost response fails the work, and each retry of an operator sends once more`, async () => {
		await using replay = new Replay();
		using bank = await httpServer((response, number) =>
			number < 3 ? response.destroy() : succeed(response),
		);
		const { begin, rest } = await start(replay, bank.url);
		begin(way);
		await replay.until(() => bank.requests.length > 0);
		for (const requests of [1, 2]) {
			const [failed] = await rest();
			assert.equal(bank.requests.length, requests);
			await replay.settled<unknown>(failed?.retry() ?? assert.fail('nothing has failed'));
		}
		assert.deepEqual([await rest(), bank.requests.length], [[], 3]);
	});

	test(`${way}: a crash during the request fails the work`, async () => {
		await using replay = new Replay();
		const held: ServerResponse[] = [];
		using bank = await httpServer((response) => held.push(response));
		(await start(replay, bank.url)).begin(way);
		await replay.until(() => held.length > 0);
		// The files as a crash would leave them.
		cpSync(join(replay.directory, 'data'), join(replay.directory, 'copy'), { recursive: true });
		held.forEach(succeed);
		const [failed] = await (await start(replay, bank.url, { directory: 'copy' })).rest();
		assert.match(String(failed?.error), /FLOTILLA_EXTERNAL_IN_DOUBT/);
		assert.equal(bank.requests.length, 1);
	});

	test(`${way}: a request without an effect is sent again, and a successful one is replayed`, async () => {
		await using replay = new Replay();
		using bank = await httpServer((response, number) =>
			number === 1 ? response.writeHead(429).end() : succeed(response),
		);
		const rates: number[] = [];
		const booked = (rate: number) => assert.ok(rates.push(rate) > 1, 'a bug after the response');
		const { begin, rest } = await start(replay, bank.url, { booked });
		begin(way);
		await replay.until(() => bank.requests.length > 0);
		assert.deepEqual(await rest(), []);
		assert.deepEqual([bank.requests.length, rates], [2, way === 'byJobOfApi' ? [] : [2, 2]]);
	});
}

test('a client that retries with its key does not send the command again', async () => {
	await using replay = new Replay();
	using bank = await httpServer((response, number) =>
		number === 1 ? response.destroy() : succeed(response),
	);
	const { shop } = await start(replay, bank.url);
	const book = (idempotencyKey: string) => shop.book(order, { idempotencyKey });
	await assert.rejects(book('a'), { code: 'FLOTILLA_EXTERNAL_FAILED', effect: 'unknown' });
	await assert.rejects(book('a'), { code: 'FLOTILLA_EXTERNAL_IN_DOUBT', effect: 'unknown' });
	await book('b');
	assert.equal(bank.requests.length, 2);
});

test('in a fleet under faults, no order is booked twice until an operator retries it', async () => {
	let inDoubt = 0;
	for (let seed = 1; seed <= 3; seed++) {
		const { failures } = await simulate(
			import.meta.resolve('./testing-till.ts'),
			{ seed },
			async (world) => {
				const booked: string[] = [];
				let isCalm = false;
				world.double(Bank, {
					book: ({ order }) => {
						const isDoomed = booked.push(order) % 4 === 1 && !isCalm;
						if (isDoomed)
							for (const one of [...world.instances('shop'), ...world.instances('till')])
								world.faults.crash(one);
						return { rate: 2 };
					},
				});
				const shop = world.client(Shop);
				for (const way of ways) {
					await shop[way]({ order: way }, { idempotencyKey: way }).catch(() => {});
					await world.sleep(10_000);
				}
				await world.healed();
				isCalm = true;
				await world.sleep(45_000);
				assert.deepEqual(booked, [...new Set(booked)]);
				const failed = await workOf(world);
				inDoubt += failed.length;
				const before = booked.length;
				for (const { retry } of failed) await retry();
				await world.sleep(45_000);
				assert.deepEqual([await workOf(world), booked.length], [[], before + failed.length]);
			},
		);
		assert.deepEqual(failures, []);
	}
	assert.ok(inDoubt > 0);
});
