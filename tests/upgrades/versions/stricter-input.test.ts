import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, olderVersion, service } from 'flotilla';
import { type Fleet, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';

const Lenient = z.object({ seats: z.int(), note: z.string() });
const stricter = {
	'a lower maximum': Lenient.extend({ seats: z.int().max(2) }),
	'a required field': Lenient.extend({ phone: z.string() }),
};
const booking = { seats: 5, note: 'window' };

function deskOf(input: z.ZodType, version = 1) {
	const http = { route: 'POST /bookings' } as const;
	const book = {
		input: input as typeof Lenient,
		output: z.object({ id: z.string() }),
		auth: 'public',
		http,
	} as const;
	const Desk = contract('desk', { version, commands: { book } });
	const desk = service(Desk, { migrations: [] }, ({ tx }) => ({
		commands: { book: () => tx(() => ({ id: crypto.randomUUID() })) },
	}));
	return { Desk, desk };
}

type Book = (input: typeof booking, idempotencyKey: string) => Promise<unknown>;
type Way = (opened: AsyncDisposableStack, input: z.ZodType, dataDir: string) => Promise<Book>;

const logLevel = 'error';
const through =
	(fleet: Fleet, Desk: ReturnType<typeof deskOf>['Desk']): Book =>
	(input, idempotencyKey) =>
		fleet.client(Desk).book(input, { idempotencyKey });

const ways = {
	async 'in one process'(opened, input, dataDir) {
		const { Desk, desk } = deskOf(input);
		return through(opened.use(await run(app('hall', [desk]), { dataDir, logLevel })), Desk);
	},
	async 'through an older version'(opened, input, dataDir) {
		const [older, { Desk, desk }] = [deskOf(input).Desk, deskOf(input, 2)];
		const hall = app('hall', [desk, olderVersion(older, Desk, {})]);
		return through(opened.use(await run(hall, { dataDir, logLevel })), older);
	},
	async 'from another process'(opened, input, dataDir) {
		const { Desk, desk } = deskOf(input);
		const [port = 0] = await freePorts(1);
		const [token, listen] = ['the token of this test', { host: '127.0.0.1', port }];
		const hall = app('hall', [desk]);
		const registry = staticRegistry({ desk: [listen] });
		opened.use(
			await run(hall, {
				logLevel,
				dataDir: join(dataDir, 'desk'),
				transport: { registry, token, listen },
			}),
		);
		const caller = opened.use(
			await run(hall, {
				logLevel,
				dataDir: join(dataDir, 'caller'),
				serve: [],
				transport: { registry, token },
			}),
		);
		await caller.ready();
		return through(caller, Desk);
	},
	async 'by HTTP'(opened, input, dataDir) {
		const fleet = opened.use(await run(app('hall', [deskOf(input).desk]), { dataDir, logLevel }));
		const { url } = opened.use(await gateway(fleet, { port: 0 }));
		return async (body, key) => {
			const headers = { 'content-type': 'application/json', 'idempotency-key': key };
			const response = await fetch(`${url}/v1/bookings`, {
				method: 'POST',
				headers,
				body: JSON.stringify(body),
			});
			return response.ok ? response.json() : Promise.reject(await response.json());
		};
	},
} satisfies Record<string, Way>;

async function checkRetry(way: Way, update: z.ZodType): Promise<void> {
	await using data = await mkdtempDisposable(join(tmpdir(), 'stricter-'));
	const key = crypto.randomUUID();
	await using before = new AsyncDisposableStack();
	const first = await (await way(before, Lenient, data.path))(booking, key);
	await before.disposeAsync();
	await using after = new AsyncDisposableStack();
	const book = await way(after, update, data.path);
	assert.deepEqual(await book(booking, key), first);
	const invalid = { code: 'FLOTILLA_INPUT_INVALID', effect: 'none' };
	await assert.rejects(book(booking, crypto.randomUUID()), invalid);
	await assert.rejects(book({ ...booking, seats: 6 }, key), invalid);
}

for (const [how, way] of Object.entries(ways)) {
	for (const [what, update] of Object.entries(stricter))
		test(`a retry ${how} gets its response after an update with ${what}`, () =>
			checkRetry(way, update));
}

test('a retry by HTTP gets its response after an update has removed one of its fields', () =>
	checkRetry(ways['by HTTP'], Lenient.omit({ note: true })));
