import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import { storedId } from '../../../context/tenant-ids.ts';
import { migrate } from '../../../database/migrations/migrate.ts';
import { sql } from '../../../database/statements/sql.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { eventLimits } from '../limits.ts';
import { appendEvents } from '../store/append.ts';
import { messagingMigrations } from '../store/migrations.ts';
import { ChangeSignal } from './change-signal.ts';
import { OpenStreams } from './open-streams.ts';

/** Opens streams for the keys `a` and `b` of two tenants. Nothing notifies them of a commit. */
async function open(opened: AsyncDisposableStack) {
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'streams-')));
	const host = nodeHost();
	const database = await host.databases.open('boards', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const clock = new ManualClock();
	const changes = new ChangeSignal(clock);
	const streams = new OpenStreams({ database, clock, changes });
	opened.defer(() => streams.close());
	const names = ['a one', 'a two', 'b one', 'b two'];
	const watchers = names.map((name) => changes.watch(...(name.split(' ') as [string, string])));
	const added = watchers.map((watcher) => streams.add(watcher));
	let count = 0;
	const append = (keys: readonly string[], isPending = false) => {
		const events = keys.map((orderingKey) => {
			const id = String(count++);
			return {
				id,
				event: 'boards@1/marked',
				orderingKey,
				data: '{}',
				context: '{}',
				emittedAtMs: 0,
			};
		});
		return database.transaction((session) => appendEvents(session, events, isPending));
	};
	/** The streams that the next second signals. The others only have their turn. */
	const signalled = async (): Promise<readonly string[]> => {
		clock.advance(1_000);
		await database.snapshot(async () => {});
		await turn();
		const haveChanged = await Promise.all(watchers.map((one) => one.wait(Infinity, undefined)));
		return names.filter((_, index) => haveChanged[index]);
	};
	// Events may have come between the first reads and the first poll.
	assert.deepEqual(await signalled(), names);
	return { database, clock, names, added, append, signalled };
}

test('an event whose notification is lost wakes the streams of its key and tenant, once', async () => {
	await using opened = new AsyncDisposableStack();
	const { append, signalled } = await open(opened);
	await append([storedId('two', 'a'), 'c']);
	assert.deepEqual(await signalled(), ['a two']);
	assert.deepEqual(await signalled(), []);
	await append(['b']);
	assert.deepEqual(await signalled(), ['b one', 'b two']);
});

test('an event wakes its streams before it has a position', async () => {
	await using opened = new AsyncDisposableStack();
	const { append, signalled } = await open(opened);
	await append([storedId('one', 'b')], true);
	assert.deepEqual(await signalled(), ['b one']);
});

test('all streams wake if the log has more new events than a poll reads, or has gone back', async () => {
	await using opened = new AsyncDisposableStack();
	const { database, names, append, signalled } = await open(opened);
	await append(Array(eventLimits.changedKeys - 1).fill('c'));
	assert.deepEqual(await signalled(), []);
	await append(Array(eventLimits.changedKeys).fill('c'));
	assert.deepEqual(await signalled(), names);
	await database.transaction((session) => session.query(sql`delete from flotilla_log`));
	assert.deepEqual(await signalled(), names);
});

test('one timer serves all streams, and none remains after the last', async () => {
	await using opened = new AsyncDisposableStack();
	const { clock, added } = await open(opened);
	assert.equal(clock.timers, 1);
	for (const one of added) one[Symbol.dispose]();
	assert.equal(clock.timers, 0);
});
