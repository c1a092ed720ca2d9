import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { migrate } from '../../database/migrations/migrate.ts';
import { nodeHost } from '../../node/node-host.ts';
import type { Service } from '../../service/service.ts';
import { UnitHooks } from '../../work/unit-hooks.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { commitMessageOf, readersMessage } from '../events/model/notifications.ts';
import { appendEvents } from '../events/store/append.ts';
import { messagingMigrations } from '../events/store/migrations.ts';
import { ServedLog } from './served-log.ts';

test('a long poll reads the head again after a commit of another instance, but not for the messages of other features', async (t) => {
	await using opened = new AsyncDisposableStack();
	const host = nodeHost();
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'served-')));
	const database = await host.databases.open('orders', { directory });
	opened.defer(() => database.close());
	await migrate(database, { platform: messagingMigrations, service: [] }, host);
	const onNotify = t.mock.method(database, 'onNotify').mock;
	const snapshots = t.mock.method(database, 'snapshot').mock;
	const log = new ServedLog(
		{} as Service,
		{ database, hooks: new UnitHooks() } as UnitOfWork,
		host,
	);
	const notify = async (message: string): Promise<void> => {
		await snapshots.calls.at(-1)?.result;
		await setImmediate();
		onNotify.calls[0]?.arguments[0](message);
		await setImmediate();
	};
	const head = log.head({ position: 0, epoch: undefined });
	await notify(readersMessage);
	assert.equal(snapshots.callCount(), 1);
	await notify('');
	assert.equal(snapshots.callCount(), 2);
	const event = { id: '1', event: 'orders@1/placed', orderingKey: 'a', data: '{}', context: '{}' };
	await snapshots.calls.at(-1)?.result;
	await database.transaction((session) =>
		appendEvents(session, [{ ...event, emittedAtMs: 0 }], false),
	);
	await notify(commitMessageOf(['a']));
	assert.equal(snapshots.callCount(), 3);
	assert.equal((await head).position, 1);
});
