import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { nodeHost } from 'flotilla/engine';
import { z } from 'zod';
import { Replay } from './testing-replay.ts';

const toCents = (euros: number): number => euros * 100;

// https://github.com/nestjs/nest/issues/3842: a transformation of the input ran twice.
for (const [name, amount] of Object.entries<z.ZodType<number | bigint, number>>({
	'a codec': z.codec(z.number(), z.number(), { decode: toCents, encode: (cents) => cents / 100 }),
	'a transform': z.number().transform(toCents).pipe(z.number()),
	'a preprocessor': z.preprocess(toCents, z.number()),
	'a codec to another type': z.codec(z.number(), z.bigint(), {
		decode: (euros) => BigInt(toCents(euros)),
		encode: Number,
	}),
	'an overwrite': z.number().overwrite(toCents),
})) {
	test(`${name} converts a value once, whichever way it takes`, async () => {
		const Price = z.object({ id: z.string(), amount });
		const price = { id: 'tea', amount: 1 };
		const Prices = contract('prices', {
			version: 1,
			queries: {
				follow: { output: stream(Price), http: 'GET /prices', auth: 'public' },
				fail: { errors: { tooHigh: Price }, http: 'GET /failure', auth: 'public' },
			},
			commands: {
				set: { input: Price, output: Price, http: 'POST /prices', auth: 'public' },
				job: { input: Price },
				review: { input: Price, output: Price },
			},
			events: { changed: { data: Price, key: 'id' } },
		});
		const seen: Record<string, unknown> = {};
		const see = (way: string, { amount }: z.infer<typeof Price>): void => {
			seen[way] = Number(amount);
		};
		const needs = { prices: Prices };
		const prices = service(Prices, { needs, migrations: [] }, ({ tx, saga }) => ({
			queries: {
				follow: async function* () {
					yield price;
				},
				fail: (_, { errors }) => Promise.reject(errors.tooHigh(price)),
			},
			commands: {
				set: (input) =>
					tx((t) => {
						see('input', input);
						t.emit.changed(price);
						t.enqueue.prices.job(price);
						return price;
					}),
				job: (input) => see('job', input),
				review: (input) =>
					saga(async () => {
						see('saga', input);
						return price;
					}),
			},
		}));
		const subscribers = ['first', 'second'].map((name) =>
			service(contract(name, { version: 1 }), { needs, migrations: [] }, () => ({
				on: { prices: { changed: (data) => see(`${name} subscriber`, data) } },
			})),
		);
		await using replay = new Replay();
		const host = { ...nodeHost(), logs: replay.sink };
		const fleet = await replay.start(app('prices', [prices, ...subscribers]), 'data', { host });
		await using server = await gateway(fleet, { port: 0 });
		const [local, remote] = [fleet.client(Prices), httpClient(Prices, { baseUrl: server.url })];
		see('result', await local.set(price, { idempotencyKey: 'a' }));
		see('repeated result', await local.set(price, { idempotencyKey: 'a' }));
		see('result of a saga', await local.review(price));
		see('result over HTTP', await remote.set(price));
		for await (const value of remote.follow()) see('stream over HTTP', value);
		await local.fail().catch((error) => see('error', error.data));
		await remote.fail().catch((error) => see('error over HTTP', error.data));
		while (Object.keys(seen).length < 12) await new Promise(setImmediate);
		assert.deepEqual(
			Object.entries(seen).filter(([, cents]) => cents !== 100),
			[],
		);
	});
}
