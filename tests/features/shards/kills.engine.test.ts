import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import type { MoveStep } from 'flotilla/internal/shards';
import { testServers } from '../../../packages/engines/postgres/src/testing-server.ts';
import { until } from '../telemetry/testing-telemetry.ts';
import type { ShardProcessOptions } from './shard-process.ts';
import { Accounts, bank, callerOf } from './testing-bank.ts';
import { assertBooks, Shards, withoutPostgres } from './testing-shards.ts';

const deaths: readonly MoveStep[] =
	process.env.FLOTILLA_FULL === undefined
		? ['copy', 'clean']
		: ['fence', 'pack', 'copy', 'switch', 'clean', 'release'];

test('on three servers, a busy tenant moves while processes and movers are killed', {
	skip: withoutPostgres,
}, async (t) => {
	await using servers = await testServers(process.env.FLOTILLA_POSTGRES_URL ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	const urls = [];
	for (const _ of [1, 2, 3]) urls.push((await servers.start()).url);
	await using shards = new Shards({ urls, prefix: 'bank_' });
	await using cleanUp = new AsyncDisposableStack();
	const kill = async (child: ChildProcess) => {
		if (child.kill('SIGKILL')) await once(child, 'exit');
	};
	const launch = (options: DistributiveOmit<ShardProcessOptions>) => {
		const { places, directory } = shards;
		const argument = JSON.stringify({ places, directory, ...options });
		return cleanUp.adopt(fork(new URL('shard-process.ts', import.meta.url), [argument]), kill);
	};
	const serve = async (shard: number) => {
		const child = launch({ shard, serve: ['accounts', 'statements'] });
		await once(child, 'message');
		return child;
	};
	// The shards of the moving tenant have two instances each. `audit` is down, so all its events wait.
	const [first, second] = await Promise.all([1, 2, 1, 2, 3].map(serve));
	const caller = await shards.start(bank(), { serve: [] });
	const homes = { acme: 1, globex: 1, initech: 2, hooli: 3 };
	for (const [tenant, shard] of Object.entries(homes)) await shards.move(bank(), tenant, shard);

	const acme = caller.client(Accounts, callerOf('acme'));
	const old = await acme.deposit({ account: 'old', id: 'old' }, { idempotencyKey: 'old' });
	const waiting = Array.from({ length: 20 }, (_, index) => `${index}`);
	for (const id of waiting) {
		await acme.depositLater({ account: 'later', id, delayMs: 3_600_000 });
		await acme.requestLoan({ id });
	}

	const deposited = new Map(Object.keys(homes).map((tenant) => [tenant, [] as string[]]));
	const failures: unknown[] = [];
	const stop = new AbortController();
	const load = [...deposited].map(async ([tenant, ids]) => {
		const accounts = caller.client(Accounts, callerOf(tenant));
		while (!stop.signal.aborted) {
			const id = `${ids.length}`;
			const options = { idempotencyKey: id, timeoutMs: 30_000 };
			await accounts
				.deposit({ account: 'cash', id }, options)
				.then(() => accounts.depositLater({ account: 'soon', id, delayMs: 50 }, options))
				.then(
					() => ids.push(id),
					(error) => tenant === 'acme' || failures.push(error),
				);
		}
	});
	cleanUp.defer(() => stop.abort());
	const progress = async (tenants: readonly string[]) => {
		const counts = tenants.map((tenant) => deposited.get(tenant)?.length ?? 0);
		await until(() =>
			tenants.every(
				(tenant, index) => (deposited.get(tenant)?.length ?? 0) > (counts[index] ?? 0) + 2,
			),
		);
	};

	await progress(Object.keys(homes));
	const victims = [first, second];
	for (const diesAt of deaths) {
		assert.deepEqual(await once(launch({ tenant: 'acme', to: 2, diesAt }), 'exit'), [
			null,
			'SIGKILL',
		]);
		const victim = victims.shift();
		if (victim !== undefined) await kill(victim);
		await progress(['globex', 'initech', 'hooli']);
	}
	assert.deepEqual(await once(launch({ tenant: 'acme', to: 2 }), 'exit'), [0, null]);
	await progress(['acme']);
	await shards.move(bank(), 'acme', 3);
	await progress(Object.keys(homes));
	stop.abort();
	await Promise.all(load);
	assert.deepEqual(failures, []);

	assert.deepEqual(
		await acme.deposit({ account: 'old', id: 'old' }, { idempotencyKey: 'old' }),
		old,
	);
	await shards.query(
		'accounts',
		3,
		"update @.flotilla_jobs set due_ms = 1 where state = 'delayed'",
	);
	for (const id of waiting) await caller.client(Accounts).approve({ id, tenant: 'acme' });
	await shards.start(bank(), { serve: ['audit'] });
	for (const [tenant, ids] of deposited)
		await assertBooks(caller, tenant, { cash: ids, soon: ids });
	await assertBooks(caller, 'acme', {
		old: ['old'],
		later: waiting,
		fees: waiting,
		loans: waiting,
	});
	const later = (await acme.entries()).filter(({ account }) => account === 'later');
	assert.deepEqual(
		later.map(({ id }) => id),
		waiting,
		'jobs with one key keep their order',
	);
	for (const shard of [1, 2])
		assert.equal(
			(await shards.query('accounts', shard, "select from @.entries where tenant = 'acme'")).length,
			0,
		);
});

type DistributiveOmit<Options> = Options extends unknown
	? Omit<Options, 'places' | 'directory'>
	: never;
