import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { migrate } from '../../../database/migrations/migrate.ts';
import { defaultLimits } from '../../../limits.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { Telemetry } from '../../../telemetry/telemetry.ts';
import { eventLimits } from '../limits.ts';
import { messagingMigrations } from '../store/migrations.ts';
import { listReaders, renewReader } from '../store/readers.ts';
import { Retention } from './retention.ts';

test('a reader that no longer runs is dropped, and one that runs survives a jump of the clock', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'retention-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const host = nodeHost();
	const database = await host.databases.open('sender', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const clock = new ManualClock();
	const startMs = clock.wallMs();
	let aheadMs = 0;
	clock.wallMs = () => startMs + clock.monotonicMs() + aheadMs;
	const renew = (subscriber: string) =>
		database.transaction((session) =>
			renewReader(session, { subscriber, events: ['sender@1/sent'] }, clock.wallMs()),
		);
	await renew('gone');
	await renew('running');
	const lines: string[] = [];
	const logs = {
		write: ({ message }: { message: string }) => lines.push(message),
		flush: async () => {},
	};
	const dropped: string[] = [];
	const retention = new Retention({
		database,
		clock,
		telemetry: new Telemetry({ clock, logs }),
		isInCharge: () => true,
		dropped: (reader) => dropped.push(reader),
		limits: defaultLimits,
	});
	retention.start();
	opened.defer(() => retention.close());
	/** Lets time pass until the next sweep has ended. */
	const sweep = async (): Promise<void> => {
		clock.advance(eventLimits.sweepIntervalMs);
		while (clock.timers === 0) await new Promise(setImmediate);
	};
	aheadMs = defaultLimits.inactiveReaderRetentionMs;
	for (let ms = 0; ms <= databaseLimits.clockJumpMs; ms += eventLimits.sweepIntervalMs)
		await sweep();
	assert.deepEqual(dropped, []);
	await renew('running');
	await sweep();
	assert.deepEqual(dropped, ['gone']);
	const left = await database.snapshot(listReaders);
	assert.deepEqual(
		left.map(({ reader }) => reader),
		['running'],
	);
	assert.match(lines.join(), /kept for a reader that is not running.*a reader was dropped/);
});
