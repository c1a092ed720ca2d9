import assert from 'node:assert/strict';
import { cpSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import type { LogRecord } from 'flotilla/engine';
import { type RunOptions, run } from 'flotilla/run';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: Id } },
	events: { placed: { data: Id, key: 'id' } },
});
const orders = service(Orders, { migrations: [] }, ({ tx }) => ({
	commands: { place: (order) => tx((t) => t.emit.placed(order)) },
}));
const Mailer = contract('mailer', { version: 1 });
const dayMs = 86_400_000;

/** Runs a shop on the real host, until its mailer has got one order and the log has `lines`. Returns the warnings and errors. */
async function placeOne(options: RunOptions, id: string, lines = 0): Promise<readonly LogRecord[]> {
	const delivered = Promise.withResolvers<void>();
	const mailer = service(Mailer, { needs: { orders: Orders }, migrations: [] }, () => ({
		on: { orders: { placed: () => delivered.resolve() } },
	}));
	const logs: LogRecord[] = [];
	await using fleet = await run(app('shop', [orders, mailer]), {
		...options,
		logLevel: 'warn',
		telemetry: ({ telemetry }) => {
			telemetry.followLogs((record) => logs.push(record));
			return {};
		},
	});
	for (let turn = 0; logs.length < lines && turn < 20_000; turn++) await new Promise(setImmediate);
	await fleet.client(Orders).place({ id });
	await delivered.promise;
	return logs;
}

test('a subscriber that is restored alone says that it lacks events', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-restores-'));
	const dataDir = join(directory.path, 'data');
	const [file, backup] = [join(dataDir, 'mailer.sqlite'), join(directory.path, 'backup')];
	await placeOne({ dataDir }, 'a');
	cpSync(file, backup);
	assert.deepEqual(await placeOne({ dataDir }, 'b'), []);
	cpSync(backup, file);
	const [line] = await placeOne({ dataDir }, 'c', 1);
	assert.deepEqual(
		[line?.level, line?.message, line?.fields.service, line?.fields.event],
		['error', 'a subscriber lacks an event that it got before', 'mailer', 'orders@1/placed'],
	);
});

for (const [days, warnings] of [
	[365, 1],
	[-365, 1],
	[7, 0],
	[-1, 0],
] as const) {
	test(`a start with a clock that is ${days} days off logs ${warnings} warnings`, async (t) => {
		using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-restores-'));
		await placeOne({ dataDir: directory.path }, 'a');
		t.mock.timers.enable({ apis: ['Date'], now: Date.now() + days * dayMs });
		const logs = await placeOne({ dataDir: directory.path }, 'b');
		assert.deepEqual(
			logs.map(({ message }) => message),
			Array(warnings).fill('the clock is far from the time of the last work'),
		);
	});
}
