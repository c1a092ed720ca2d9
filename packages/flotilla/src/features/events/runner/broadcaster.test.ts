import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { compareLocks } from '../../../contract/compatibility/changes.ts';
import { lockContracts } from '../../../contract/compatibility/lock.ts';
import { contract } from '../../../contract/contract.ts';
import { run } from '../../../run/run.ts';
import { app } from '../../../service/app.ts';
import { service } from '../../../service/service.ts';
import { aggregate } from '../../event-sourcing/aggregate.ts';
import { projection } from '../../projections/projection.ts';
import { eventLimits } from '../limits.ts';

const changed = { data: z.object({ sku: z.string() }), key: 'sku' };
const commands = { change: { input: z.object({ count: z.int() }) } };
const Prices = contract('prices', {
	version: 1,
	commands,
	events: { changed: { ...changed, reach: 'every instance' } },
});

test('a change of the reach breaks subscribers, and an unknown one is rejected', () => {
	const withReach = (reach: 'durable') =>
		contract('prices', { version: 1, commands, events: { changed: { ...changed, reach } } });
	const [change] = compareLocks(lockContracts([withReach('durable')]), lockContracts([Prices]));
	assert.deepEqual([change?.verdict, change?.text], ['breaking', 'reach durable → every instance']);
	assert.throws(() => withReach('all' as never), /its `reach` is 'all'/);
});

test('erasures, projections and aggregates reject an event that may be lost', async () => {
	const definition = {
		version: 1,
		tables: {},
		from: { Prices },
		on: { Prices: { changed: () => {} } },
	};
	assert.throws(() => projection('projection', definition), /has no event 'changed'/);
	const Price = aggregate('price', {
		state: z.int(),
		initial: 0,
		events: { changed: changed.data },
		evolve: { changed: () => 1 },
	});
	const prices = service(Prices, { migrations: [], aggregates: [Price] }, () => ({
		commands: { change: () => {} },
	}));
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-'));
	await assert.rejects(run(app('shop', [prices]), { dataDir: directory.path }), /is not stored/);
	const gone = { ...changed, reach: 'every instance', erases: true } as const;
	const People = contract('people', { version: 1, events: { gone } });
	const people = service(People, { migrations: [] }, () => ({}));
	await using other = await mkdtempDisposable(join(tmpdir(), 'flotilla-'));
	await assert.rejects(run(app('shop', [people]), { dataDir: other.path }), /it may be lost/);
});

test('a subscriber that hangs loses the events beyond its limit, and a metric counts them', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-'));
	let begun = 0;
	const gate = Promise.withResolvers<void>();
	const prices = service(Prices, { needs: { prices: Prices }, migrations: [] }, ({ tx }) => ({
		commands: {
			change: ({ count }) =>
				tx((t) => {
					for (let left = count; left > 0; left--) t.emit.changed({ sku: 'tea' });
				}),
		},
		on: {
			prices: {
				changed: (_, delivery) => {
					// @ts-expect-error It has no transaction.
					if (delivery.t === undefined) begun++;
					return gate.promise;
				},
			},
		},
	}));
	await using fleet = await run(app('shop', [prices]), {
		dataDir: directory.path,
		logLevel: 'warn',
	});
	const change = async (count: number): Promise<void> => {
		await fleet.client(Prices).change({ count });
		await new Promise(setImmediate);
	};
	for (let sent = 0; sent < eventLimits.broadcastsInFlight; sent += 1_000) await change(1_000);
	await change(1);
	assert.equal(begun, eventLimits.broadcastsInFlight);
	assert.match(
		fleet.telemetry.metrics.prometheusText(),
		/^flotilla_broadcasts_lost_total\{.*\} 1$/m,
	);
	gate.resolve();
	await change(1);
	assert.equal(begun, eventLimits.broadcastsInFlight + 1);
});
