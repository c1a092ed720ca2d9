import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { nodeHost } from 'flotilla/engine';
import { z } from 'zod';
import { Replay } from '../sagas/testing-replay.ts';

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

test('all subscribers of an event, and all attempts of a job, get the same random default', async () => {
	const Note = z.object({ key: z.string(), id: z.string().default(() => crypto.randomUUID()) });
	const Notes = contract('notes', {
		version: 1,
		commands: { write: {}, print: { input: Note } },
		events: { written: { data: Note, key: 'key' } },
	});
	const [delivered, attempted]: [string[], string[]] = [[], []];
	const options = { needs: { notes: Notes }, migrations: [] };
	const notes = service(Notes, options, ({ tx }) => ({
		commands: {
			write: () =>
				tx((t) => {
					t.emit.written({ key: 'a' });
					t.enqueue.notes.print({ key: 'a' });
				}),
			print: ({ id }) => assert.ok(attempted.push(id) > 1),
		},
	}));
	const subscribers = ['first', 'second'].map((name) =>
		service(contract(name, { version: 1 }), options, () => ({
			on: { notes: { written: ({ id }) => void delivered.push(id) } },
		})),
	);
	await using replay = new Replay();
	const fleet = await replay.start(app('notes', [notes, ...subscribers]));
	await replay.settled(fleet.client(Notes).write());
	await replay.until(() => delivered.length === 2 && attempted.length === 2, 100);
	assert.deepEqual([new Set(delivered).size, new Set(attempted).size], [1, 1]);
});

// https://github.com/aws-powertools/powertools-lambda-typescript/issues/2120: the order of fields changed the hash of a request.
test('a retry is the same command in any order of its fields, and after a new default', async () => {
	let runs = 0;
	await using replay = new Replay();
	const inputs = [
		{ marks: { a: [{ x: 1, y: 2 }], b: 2 } },
		{ note: undefined, marks: { b: 2, a: [{ y: 2, x: 1 }] } },
	];
	for (const [index, input] of inputs.entries()) {
		const Input = z.object({
			marks: z.record(z.string(), z.json()),
			note: z.string().default(`${index}`),
		});
		const Marks = contract('marks', { version: 1, commands: { set: { input: Input } } });
		const marks = service(Marks, { migrations: [] }, () => ({
			commands: { set: () => void runs++ },
		}));
		const fleet = await replay.start(app('marks', [marks]));
		await replay.settled(fleet.client(Marks).set(input, { idempotencyKey: 'a' }));
		await replay.stop(fleet);
	}
	assert.equal(runs, 1);
});
