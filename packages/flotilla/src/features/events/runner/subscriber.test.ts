import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../../contract/contract.ts';
import { migrate } from '../../../database/migrations/migrate.ts';
import { defaultLimits } from '../../../limits.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { service } from '../../../service/service.ts';
import { Telemetry } from '../../../telemetry/telemetry.ts';
import { idempotencyMigrations } from '../../../work/idempotency-migrations.ts';
import { Quarantine } from '../../../work/quarantine.ts';
import { ResultCipher } from '../../../work/result-cipher.ts';
import { UnitOfWork } from '../../../work/unit-of-work.ts';
import type { StoredEvent } from '../model/event.ts';
import { subscriptionsOf } from './subscriber.ts';

const Reported = z.object({ key: z.string() });
const newsWith = (data: z.ZodObject, from?: (old: Readonly<Record<string, unknown>>) => object) =>
	contract('news', {
		version: 1,
		events: { announced: { data, key: 'key', ...(from && { from }) } },
	});
const Reader = contract('reader', { version: 1 });

const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';

const event: StoredEvent = {
	id: 'an id',
	event: 'news@1/announced',
	orderingKey: 'k',
	data: '{"key":"k","unknown":1}',
	context: JSON.stringify({ traceparent }),
	emittedAtMs: 5,
	position: 1,
};

/** A subscriber on a real database, and a wall clock that the test can advance. */
async function openReader(
	reported: (data: unknown, delivery: { readonly id: string }) => unknown,
	news = newsWith(Reported),
) {
	const directory = await mkdtemp(join(tmpdir(), 'flotilla-subscription-'));
	const real = nodeHost();
	const times = { aheadMs: 0 };
	const clock = Object.create(real.clock, {
		wallMs: { value: () => real.clock.wallMs() + times.aheadMs },
	}) as typeof real.clock;
	const lines: Readonly<Record<string, unknown>>[] = [];
	const logs = {
		write: (record: { readonly fields: (typeof lines)[0] }) => void lines.push(record.fields),
		flush: () => Promise.resolve(),
	};
	const host = { ...real, clock, logs };
	const database = await host.databases.open('reader', { directory });
	await migrate(database, { platform: idempotencyMigrations, service: [] }, host);
	const telemetry = new Telemetry({ clock, logs });
	const unit = new UnitOfWork({
		quarantine: new Quarantine(host.clock),
		cipher: new ResultCipher({ service: Reader.name, isEncrypting: false, crypto: host.crypto }),
		contract: Reader,
		database,
		host,
		telemetry,
		limits: defaultLimits,
	});
	const subscriber = subscriptionsOf({
		service: service(Reader, { needs: { news }, migrations: [] }, () => ({})),
		implementation: { on: { news: { announced: reported } } },
		unit,
		host,
		telemetry,
		logger: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
	}).get(event.event);
	assert.ok(subscriber);
	return {
		deliver: (given: Partial<StoredEvent> = {}) => subscriber.deliver({ ...event, ...given }),
		telemetry,
		lines,
		times,
		async [Symbol.asyncDispose]() {
			await database.close();
			await rm(directory, { recursive: true });
		},
	};
}

test('an event that comes again has no effect again, not even after a long rest', async () => {
	const heard: string[] = [];
	await using reader = await openReader((_data, { id }) => void heard.push(id));
	await reader.deliver();
	await reader.deliver();
	reader.times.aheadMs = 2 * defaultLimits.idempotencyRetentionMs;
	await reader.deliver();
	await reader.deliver({ id: 'another' });
	assert.deepEqual(heard, ['an id', 'another']);
});

test('a handler that fails lets the event come again', async () => {
	let attempts = 0;
	await using reader = await openReader(() => {
		attempts += 1;
		if (attempts < 3) throw new Error('not yet', { cause: new Error('connect ECONNREFUSED') });
	});
	await assert.rejects(reader.deliver(), /not yet/);
	await assert.rejects(reader.deliver(), /not yet/);
	await reader.deliver();
	await reader.deliver();
	assert.equal(attempts, 3);
	const line = reader.lines.find(({ stack }) => stack !== undefined);
	assert.match(String(line?.stack), /Caused by: Error: connect ECONNREFUSED/);
});

test('data is what the schema says, and what does not match is rejected', async () => {
	const heard: unknown[] = [];
	await using reader = await openReader((data) => void heard.push(data));
	await reader.deliver();
	assert.deepEqual(heard, [{ key: 'k' }]);
	const wrong = reader.deliver({ id: 'wrong', data: '{"key":1}' });
	await assert.rejects(wrong, { code: 'FLOTILLA_INPUT_INVALID' });
	assert.equal(heard.length, 1);
});

test('an event that waited while its schema changed arrives only if an upcaster converts it', async () => {
	const Priced = Reported.extend({ currency: z.string() });
	const heard: unknown[] = [];
	const hear = (data: unknown) => void heard.push(data);
	await using plain = await openReader(hear, newsWith(Priced));
	await assert.rejects(plain.deliver({ data: '{"key":"k"}' }), {
		code: 'FLOTILLA_EVENT_UNREADABLE',
	});
	await using converting = await openReader(
		hear,
		newsWith(Priced, (old) => ({ ...old, currency: 'EUR' })),
	);
	await converting.deliver({ data: '{"key":"k"}' });
	assert.deepEqual(heard, [{ key: 'k', currency: 'EUR' }]);
	const wrong = plain.deliver({ id: 'wrong', data: '{"key":"k","currency":7}' });
	await assert.rejects(wrong, { code: 'FLOTILLA_INPUT_INVALID' });
});

test('spans and log lines carry the trace of the event and say how it went', async () => {
	let isWell = true;
	await using reader = await openReader(() => {
		if (!isWell) throw undefined;
	});
	await reader.deliver();
	isWell = false;
	await assert.rejects(reader.deliver({ id: 'another' }));
	await assert.rejects(reader.deliver({ id: 'a third', context: '{"traceparent":"nonsense"}' }));
	const deliveries = reader.telemetry.spans.list().filter(({ kind }) => kind === 'consumer');
	assert.deepEqual(
		deliveries.map(({ outcome }) => outcome),
		['ok', 'exception', 'exception'],
	);
	for (const { trace } of deliveries.slice(0, 2)) {
		assert.equal(trace.traceId, traceparent.slice(3, 35));
		assert.equal(trace.parentSpanId, traceparent.slice(36, 52));
	}
	const line = reader.lines.find(({ event_id: id }) => id === 'another');
	assert.equal(line?.outcome, 'exception');
	assert.equal(line?.trace_id, traceparent.slice(3, 35));
});

test('two handlers for one event are rejected, because only one would get it', () => {
	const [news, host] = [newsWith(Reported), nodeHost()];
	const handlers = { announced: () => {} };
	const subscribe = () =>
		subscriptionsOf({
			service: service(Reader, { needs: { a: news, b: news }, migrations: [] }, () => ({})),
			implementation: { on: { a: handlers, b: handlers } },
			unit: undefined,
			host,
			telemetry: new Telemetry(host),
			logger: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
		});
	assert.throws(subscribe, /two handlers for news@1\/announced/);
});
