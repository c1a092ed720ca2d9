import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { raft } from '@flotilla/protocols';
import { nodeHost } from '../../node/node-host.ts';
import { CoreDriver } from './core-driver.ts';
import { DiskLog } from './disk-log.ts';

test('an entry that arrives during a sync is acknowledged after the next one', async (t) => {
	const place = { host: nodeHost(), directory: mkdtempSync(`${tmpdir()}/flotilla-log-`) };
	await DiskLog.create(place);
	const opened = await DiskLog.open(place);
	assert.ok('log' in opened);
	const { log } = opened;
	const events: string[] = [];
	const done = Promise.withResolvers<void>();
	const driver = new CoreDriver({
		self: 'b',
		formats: raft,
		clock: place.host.clock,
		log,
		core: raft.create({ self: 'b', founders: [...'abc'], records: [], nowMs: 0, random: () => 0 }),
		send: (_, bytes) => {
			const message = raft.messages.decode(bytes);
			if (message.kind !== 'appended') return;
			events.push(`acknowledged ${message.index}`);
			if (message.index === 2) done.resolve();
		},
		drained: () => {},
		failed: done.reject,
	});
	t.after(() => driver.close().then(() => rmSync(place.directory, { recursive: true })));
	const arrive = (prevIndex: number): void => {
		const entries = [{ term: 1, value: { kind: 'no-op' } }] as const;
		const message = { term: 1, prevIndex, prevTerm: prevIndex, entries, commit: 0 };
		driver.receive('a', raft.messages.encode({ kind: 'append', ...message }));
	};
	const append = log.append.bind(log);
	log.append = async (records) => {
		if (events.length === 0) await nextTurn().then(() => arrive(1));
		await Promise.all([append(records), nextTurn()]);
		events.push('synced');
	};
	arrive(0);
	await done.promise;
	assert.deepEqual(events, ['synced', 'acknowledged 1', 'synced', 'acknowledged 2']);
});
