import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import type { Branch } from '../../../call/atomic-calls.ts';
import { Cancellation } from '../../../context/cancellation.ts';
import type { Context } from '../../../context/context.ts';
import { TraceContext } from '../../../context/trace-context.ts';
import { contract } from '../../../contract/contract.ts';
import { migrate } from '../../../database/migrations/migrate.ts';
import { defaultLimits } from '../../../limits.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { Telemetry } from '../../../telemetry/telemetry.ts';
import { attemptsMigration } from '../../../work/attempt-store.ts';
import { Quarantine } from '../../../work/quarantine.ts';
import { ResultCipher } from '../../../work/result-cipher.ts';
import { UnitOfWork } from '../../../work/unit-of-work.ts';
import { appendEvents } from '../store/append.ts';
import { messagingMigrations } from '../store/migrations.ts';
import { renewReader } from '../store/readers.ts';
import { Emitter } from './emitter.ts';
import { LogDispatcher } from './log-dispatcher.ts';

const Orders = contract('orders', {
	version: 1,
	events: { placed: { data: z.object({ id: z.string() }), key: 'id' } },
});
const address = 'orders@1/placed';

test('an event that commits between the two phases of another one is not lost', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'emitter-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	const database = await host.databases.open('orders', { directory });
	opened.defer(() => database.close());
	await migrate(
		database,
		{ platform: [...messagingMigrations, attemptsMigration], service: [] },
		host,
	);
	await database.transaction((session) =>
		renewReader(session, { subscriber: 'mail', events: [address] }, host.clock.wallMs()),
	);
	const telemetry = new Telemetry(host);
	const unit = new UnitOfWork({
		quarantine: new Quarantine(host.clock),
		cipher: new ResultCipher({ service: Orders.name, isEncrypting: false, crypto: host.crypto }),
		contract: Orders,
		database,
		host,
		telemetry,
		limits: defaultLimits,
	});
	const emitter = new Emitter({ contract: Orders, unit, host, telemetry });
	const seen: string[] = [];
	const deliver = async ({ orderingKey }: { orderingKey: string }) => void seen.push(orderingKey);
	const dispatcher = new LogDispatcher({
		attempts: unit.attempts,
		database,
		host,
		telemetry,
		instance: 'test',
		hasEvents: true,
		epochs: emitter.epochs,
		subscriberOf: (service) => ({ service, deliver }),
		limits: defaultLimits,
	});
	emitter.dispatcher = dispatcher;
	dispatcher.start();
	opened.defer(() => dispatcher.close());
	const place = (id: string, branch?: Branch) =>
		unit.transaction(
			contextOf(host),
			undefined,
			(t) => (t as unknown as { emit: { placed(data: object): void } }).emit.placed({ id }),
			{ branch },
		);
	const turn = () => new Promise((resolve) => setImmediate(resolve));

	await place('first');
	while (seen.length < 1) await turn();
	const prepared = Promise.withResolvers<() => void>();
	unit.hooks.add({ prepared: (_, committed) => prepared.resolve(committed) });
	await place('prepared', { transaction: 'both', instance: 'test' });
	const committed = await prepared.promise;
	// The coordinator's own transaction, whose events nobody has read yet.
	const event = { id: 'e', event: address, orderingKey: 'between', data: '{"id":"between"}' };
	await database.transaction(
		(session) => appendEvents(session, [{ ...event, context: '{}', emittedAtMs: 0 }], false),
		'read-committed',
	);
	await database.decide('both', 'commit');
	committed();
	while (seen.length < 3) await turn();
	assert.deepEqual(seen, ['first', 'between', 'prepared']);
});

function contextOf({ random }: ReturnType<typeof nodeHost>): Context {
	return {
		trace: TraceContext.root(random),
		deadlineMs: Number.POSITIVE_INFINITY,
		cancellation: new Cancellation(),
		priority: 'normal',
		principal: undefined,
		peer: undefined,
		inTransaction: false,
	};
}
