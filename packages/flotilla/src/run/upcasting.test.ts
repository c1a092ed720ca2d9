// Two releases of an app whose schemas are equal: the first counts euros, the second cents.

import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { Upcaster } from '../contract/definition.ts';
import { inboundConnector } from '../features/connectors/inbound.ts';
import { outboundConnector } from '../features/connectors/outbound.ts';
import { projection } from '../features/projections/projection.ts';
import type { BrokerClient, BrokerMessage } from '../host/broker.ts';
import type { Endpoint } from '../host/registry.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { type Service, service } from '../service/service.ts';
import { run } from './run.ts';
import { invokeAsPlatform } from './testing-origins.ts';

const Sale = z.object({ id: z.string(), amount: z.int() });
const euros: readonly Upcaster[] = [];
const cents: readonly Upcaster[] = [(old) => ({ ...old, amount: Number(old.amount) * 100 })];
const tooNew = /schema version 2, but this code reads only up to version 1/;

/** Processes of one fleet on real files and sockets, with a broker in memory. */
async function openFleet() {
	const directory = await mkdtempDisposable(join(tmpdir(), 'upcasting-'));
	const running = new Map<string, Awaited<ReturnType<typeof run>>>();
	const lines: string[] = [];
	const news = new EventEmitter();
	const note = (line: string): void => void news.emit('line', lines.push(line));
	const messages: BrokerMessage[] = [];
	const publish: BrokerClient['publish'] = async (topic, { json }) => {
		messages.push({
			cursor: `${messages.length + 1}`,
			topic,
			headers: {},
			body: Buffer.from(json),
		});
		note(`published ${json}`);
	};
	async function* follow(_: string, { after = '0' }: { after: string | undefined }) {
		yield messages.slice(Number(after));
		note(`followed after ${after}`);
	}
	const logs = { write: (record: object) => note(JSON.stringify(record)), flush: async () => {} };
	const instancesOf = (name: string) =>
		[running.get(name.replace(/@.*/, ''))?.address ?? []].flat() as Endpoint[];
	const stop = async (name: string) => {
		await running.get(name)?.close();
		running.delete(name);
	};
	return {
		lines,
		note,
		stop,
		file: (name: string) => join(directory.path, name, `${name}.sqlite`),
		/** Starts the process of one service, or replaces it. */
		start: async (name: string, services: readonly Service[]) => {
			await stop(name);
			const fleet = await run(app('shop', services), {
				dataDir: join(directory.path, name),
				serve: [name],
				host: { ...nodeHost(), logs },
				broker: { open: () => ({ publish, follow, close: async () => {} }) },
				transport: {
					listen: { host: '127.0.0.1', port: 0 },
					registry: { instancesOf },
					token: 'the token of this test',
				},
			});
			running.set(name, fleet);
			return fleet;
		},
		/** Waits for a note or a log line. */
		saw: async (pattern: RegExp) => {
			const more = on(news, 'line');
			while (!lines.some((line) => pattern.test(line))) await more.next();
			await more.return?.();
		},
		async [Symbol.asyncDispose]() {
			for (const name of [...running.keys()].reverse()) await stop(name);
			await directory.remove();
		},
	};
}

function release(from: readonly Upcaster[], note: (line: string) => void) {
	const Tills = contract('tills', {
		version: 1,
		commands: { sell: { input: Sale }, post: { input: Sale.extend({ delayMs: z.int() }) } },
		events: { sold: { data: Sale, key: 'id', from } },
	});
	const Books = contract('books', {
		version: 1,
		commands: { enter: { input: Sale, from } },
		queries: { first: { output: Sale } },
	});
	const tills = service(Tills, { needs: { books: Books }, migrations: [] }, ({ tx }) => ({
		commands: {
			sell: (sale) => tx((t) => t.emit.sold(sale)),
			post: ({ delayMs, ...sale }) => tx((t) => t.enqueue.books.enter(sale, { delayMs })),
		},
	}));
	const derived = projection('sales', {
		version: 1,
		tables: {},
		from: { tills: Tills },
		on: { tills: { sold: ({ id, amount }) => note(`projection ${id} ${amount}`) } },
	});
	const options = { needs: { tills: Tills }, migrations: [], projections: [derived] };
	const books = service(Books, options, ({ tx, call }) => ({
		commands: { enter: ({ id, amount }) => tx(() => note(`entered ${id} ${amount}`)) },
		queries: {
			first: async () => {
				for await (const { data } of call.tills.events({ from: 'start' })) return data;
				throw new Error('The stream has ended.');
			},
		},
		on: { tills: { sold: ({ id, amount }) => note(`subscriber ${id} ${amount}`) } },
	}));
	const out = outboundConnector('out', {
		topic: 'shop',
		from: { Tills },
		events: { Tills: ['sold'] },
	});
	const Partner = contract('partner', {
		version: 1,
		events: { sold: { data: Sale, key: 'id', from } },
	});
	const partner = inboundConnector(Partner, { topic: 'shop', types: { 'tills.v1.sold': 'sold' } });
	return { Tills, Books, services: [tills, books, out, partner] };
}

test('an updated reader upcasts the events and jobs of an older emitter', async () => {
	await using fleet = await openFleet();
	const [old, now] = [release(euros, fleet.note), release(cents, fleet.note)];
	const tills = (await fleet.start('tills', old.services)).client(old.Tills);
	const books = (await fleet.start('books', now.services)).client(now.Books);
	await tills.sell({ id: 'a', amount: 5 });
	await tills.post({ id: 'a', amount: 5, delayMs: 0 });
	for (const reader of ['subscriber', 'projection', 'entered'])
		await fleet.saw(RegExp(`^${reader} a `));
	assert.deepEqual(fleet.lines.filter((line) => !line.startsWith('{')).sort(), [
		'entered a 500',
		'projection a 500',
		'subscriber a 500',
	]);
	assert.deepEqual(await books.first(), { id: 'a', amount: 500 });
});

test('the events and jobs of a newer emitter wait until their reader is updated', async () => {
	await using fleet = await openFleet();
	const [old, now] = [release(euros, fleet.note), release(cents, fleet.note)];
	const tills = (await fleet.start('tills', now.services)).client(now.Tills);
	const books = (await fleet.start('books', old.services)).client(old.Books);
	await tills.sell({ id: 'a', amount: 500 });
	await tills.post({ id: 'a', amount: 500, delayMs: 0 });
	await assert.rejects(books.first(), ({ cause }: Error) => tooNew.test(String(cause)));
	for (const start of ['a projection failed', '"delivery"', 'a job failed'])
		await fleet.saw(RegExp(`${start}.*${tooNew.source}`));
	const read = () => fleet.lines.filter((line) => !line.startsWith('{')).sort();
	assert.deepEqual(read(), []);
	await fleet.start('books', now.services);
	for (const reader of ['subscriber', 'projection', 'entered'])
		await fleet.saw(RegExp(`^${reader} a `));
	assert.deepEqual(read(), ['entered a 500', 'projection a 500', 'subscriber a 500']);
});

test('a job that is repeated after an update is still the same command, and a rollback waits for newer jobs', async () => {
	await using fleet = await openFleet();
	const [old, now] = [release(euros, fleet.note), release(cents, fleet.note)];
	const later = { amount: 5, delayMs: 86_400_000 };
	await (await fleet.start('tills', old.services)).client(old.Tills).post({ id: 'a', ...later });
	using database = new DatabaseSync(fleet.file('tills'));
	const job = database.prepare('select idempotency_key from flotilla_jobs').get();
	// The job took effect, but its sender stopped before it could record that.
	const ofJob = { idempotencyKey: String(job?.idempotency_key), origin: { kind: 'job' } } as const;
	const books = await fleet.start('books', old.services);
	await invokeAsPlatform(books, [old.Books, 'enter'], { id: 'a', amount: 5 }, ofJob);
	await fleet.stop('tills');
	database.exec('update flotilla_jobs set due_ms = 0');
	await fleet.start('books', now.services);
	const tills = (await fleet.start('tills', now.services)).client(now.Tills);
	await tills.post({ id: 'b', ...later });
	await tills.post({ id: 'c', amount: 7, delayMs: 0 });
	await fleet.saw(/^entered c 7$/);
	await assert.rejects(fleet.start('tills', old.services), {
		code: 'FLOTILLA_JOB_UNREADABLE',
		message: tooNew,
	});
	assert.deepEqual(
		fleet.lines.filter((line) => /^entered a|KEY_REUSED/.test(line)),
		['entered a 5'],
	);
});

test('an inbound connector upcasts older messages, and waits at a newer one', async () => {
	await using fleet = await openFleet();
	const [old, now] = [release(euros, fleet.note), release(cents, fleet.note)];
	for (const [id, amount, { services, Tills }] of [
		['a', 5, old],
		['b', 600, now],
	] as const) {
		const tills = (await fleet.start('tills', services)).client(Tills);
		await (await fleet.start('out', services)).ready();
		await tills.sell({ id, amount });
		await fleet.saw(RegExp(`^published .*"id":"${id}"`));
	}
	const emitted = () => {
		using database = new DatabaseSync(fleet.file('partner'));
		const query = "select data ->> 'amount', schema_version from flotilla_log order by position";
		return database.prepare(query).all().map(Object.values);
	};
	await fleet.start('partner', old.services);
	await fleet.saw(RegExp(`The message for partner@1/sold has ${tooNew.source}`));
	assert.deepEqual(emitted(), [[5, 1]]);
	await fleet.start('partner', now.services);
	await fleet.saw(/^followed after 1$/);
	assert.deepEqual(emitted(), [
		[5, 1],
		[600, 2],
	]);
	await fleet.stop('partner');
	await rm(dirname(fleet.file('partner')), { recursive: true });
	await fleet.start('partner', now.services);
	await fleet.saw(/^followed after 0$/);
	assert.deepEqual(emitted(), [
		[500, 2],
		[600, 2],
	]);
});

test('a saga resumes with its input upcast', async () => {
	await using fleet = await openFleet();
	const withSaga = (from: readonly Upcaster[]) => {
		const Books = contract('books', { version: 1, commands: { enter: { input: Sale, from } } });
		const books = service(Books, { migrations: [] }, ({ saga }) => ({
			commands: {
				enter: ({ amount }) =>
					saga(async (s) => {
						await s.step('enter', () => {
							fleet.note(`step ${amount}`);
							if (from === euros) throw new Error('The ledger is unavailable.');
						});
					}),
			},
		}));
		return { Books, books };
	};
	const [old, now] = [withSaga(euros), withSaga(cents)];
	const books = (await fleet.start('books', [old.books])).client(old.Books);
	const caller = new AbortController();
	const entering = books.enter({ id: 'a', amount: 5 }, { signal: caller.signal });
	await fleet.saw(/^step 5$/);
	caller.abort();
	await assert.rejects(entering);
	await fleet.stop('books');
	fleet.lines.length = 0;
	await fleet.start('books', [now.books]);
	await fleet.saw(/^step /);
	assert.ok(fleet.lines.includes('step 500'));
});
