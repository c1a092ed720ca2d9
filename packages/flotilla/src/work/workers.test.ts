import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { readGrants } from '../database/leases/lease-table.ts';
import { databaseLimits } from '../database/limits.ts';
import { type Sql, sql } from '../database/statements/sql.ts';
import type { DatabaseKind } from '../host/database.ts';
import { defaultLimits } from '../limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { Workers, type WorkersParts } from './workers.ts';

const { leaseMs } = defaultLimits;
const { pollIntervalMs, idleLeaseMs } = databaseLimits;

/** A database that claims to be shared. Each worker has its own clock, so one can stand still while the others go on. */
async function openGroup(opened: AsyncDisposableStack, kind: DatabaseKind = 'replicated') {
	const directory = opened.use(await mkdtempDisposable(join(tmpdir(), 'workers-'))).path;
	const database = Object.assign(await nodeHost().databases.open('group', { directory }), {
		kind,
	});
	opened.defer(() => database.close());
	await database.exclusive((session) =>
		session.script(
			'create table flotilla_leases (name text primary key, holder text, renewal bigint)',
		),
	);
	const read = (query: Sql) => readGrants(database, query);
	const rows = () => read(sql`select name, holder, renewal from flotilla_leases order by name`);
	const holds = async (condition: Sql) => (await read(sql`select 1 where ${condition}`)).length > 0;
	const add = (id: string, onDemand?: WorkersParts['onDemand']) => {
		const clock = new ManualClock(1_000_000);
		const workers = new Workers({
			database,
			clock,
			group: 'jobs',
			id,
			leaseMs,
			...(onDemand && { onDemand }),
		});
		opened.defer(async () => void (await workers.leave()));
		return { clock, workers };
	};
	/** Lets time pass for some workers, which poll. */
	const pass = async (ms: number, ...running: ReturnType<typeof add>[]): Promise<void> => {
		for (let passed = 0; passed < ms; passed += pollIntervalMs) {
			for (const { clock, workers } of running) {
				clock.advance(pollIntervalMs);
				// It follows the write that the timer has begun.
				await database.transaction(async () => {});
				await turn();
				await workers.poll();
			}
		}
	};
	return { rows, holds, add, pass };
}

test('a worker on demand has a row from its first work until it has been idle for a while', async () => {
	await using opened = new AsyncDisposableStack();
	const { rows, add, pass } = await openGroup(opened);
	let isBusy = false;
	const one = add('one', { isBusy: () => isBusy, onLost: assert.fail });
	await pass(leaseMs, one);
	assert.deepEqual([await rows(), one.workers.stay()], [[], false]);
	assert.ok(await one.workers.enter());
	isBusy = true;
	await pass(2 * idleLeaseMs, one);
	assert.ok(one.workers.stay());
	isBusy = false;
	await pass(idleLeaseMs - pollIntervalMs, one);
	assert.equal((await rows()).length, 1);
	await pass(2 * pollIntervalMs, one);
	assert.deepEqual([await rows(), one.workers.isPresent], [[], false]);
});

test('a worker that stands still for a lease loses its work, learns of it, and comes back', async () => {
	await using opened = new AsyncDisposableStack();
	const { holds, add, pass } = await openGroup(opened);
	let losses = 0;
	const one = add('one', { isBusy: () => true, onLost: () => void losses++ });
	const two = add('two', { isBusy: () => false });
	const ownsWork = () => holds(two.workers.isLivingOther(sql`${one.workers.name}`));
	await one.workers.enter();
	await pass(2 * leaseMs, one, two);
	await pass(leaseMs - pollIntervalMs, two);
	assert.ok(await ownsWork());
	assert.ok(!(await holds(one.workers.isLivingOther(sql`${one.workers.name}`))));
	await pass(2 * pollIntervalMs, two);
	assert.deepEqual([await ownsWork(), await holds(one.workers.isAlive), losses], [false, false, 0]);
	await pass(3 * pollIntervalMs, one);
	assert.deepEqual([await ownsWork(), losses], [true, 1]);
	assert.ok(await one.workers.leave());
	assert.deepEqual([await ownsWork(), await one.workers.enter()], [false, false]);
});

test('a worker that always has a row is taken for dead within a lease only after a probe', async () => {
	await using opened = new AsyncDisposableStack();
	const { rows, add, pass } = await openGroup(opened);
	const [one, two] = [add('one'), add('two')];
	// The one that joins later probes the other, which then renews for some polls.
	await pass(20 * pollIntervalMs, one, two);
	await pass(2 * leaseMs, two);
	assert.partialDeepStrictEqual(two.workers.others, [{ holder: 'one' }]);
	await two.workers.probe(await rows());
	await pass(leaseMs + pollIntervalMs, two);
	assert.deepEqual(two.workers.others, []);
});

test('the worker of an embedded database is alive without a row', async () => {
	await using opened = new AsyncDisposableStack();
	const { rows, holds, add } = await openGroup(opened, 'embedded');
	const { workers } = add('one', { isBusy: () => true });
	assert.deepEqual(
		[await workers.enter(), await holds(workers.isAlive), await rows()],
		[true, true, []],
	);
});
