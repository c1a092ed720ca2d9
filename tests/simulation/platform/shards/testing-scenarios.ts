import assert from 'node:assert/strict';
import type { SimulateOptions, WorkloadOptions, World } from '@flotilla/simulator';
import { Accounts, callerOf } from '../../../features/shards/testing-bank.ts';

export const app: string = import.meta.resolve('./plain-app.ts');

export const quiet: SimulateOptions = { seed: 1, instances: 1, faults: 'none' };

/** Leaves out the operations that name another tenant. */
export const sound: WorkloadOptions = {
	exclude: ['accounts.depositFor', 'accounts.loanState'],
	calls: 20,
};

export async function checksSeeOneDatabase(world: World): Promise<void> {
	for (const [index, tenant] of ['acme', "o'neil"].entries()) {
		await world.moveTenant(tenant, index + 1);
		await world.client(Accounts, callerOf(tenant)).deposit({ account: 'cash', id: '1' });
	}
	const countOn = (shard?: number) =>
		Number(world.rows('accounts', { shard })`select count(*) as count from entries`[0]?.count);
	assert.deepEqual([countOn(1), countOn(2)], [1, 1]);
	let copies = 0;
	world.always('each tenant counts once', 'accounts', (rows) => {
		copies = Math.max(copies, countOn(1) + countOn(2));
		const joined = rows`
			with paid as (select tenant, account from entries where number = ${1})
			select paid.tenant from paid join accounts on accounts.tenant = paid.tenant order by 1 desc;`;
		assert.deepEqual(
			joined.map(({ tenant }) => tenant),
			["o'neil", 'acme'],
		);
		assert.equal(countOn(), 2);
	});
	await world.moveTenant('acme', 2);
	await world.moveTenant("o'neil", 1);
	assert.equal(copies, 3);
	assert.equal(world.shardOf('statements', 'acme'), 2);
	assert.throws(() => world.rows('audit', { shard: 2 }), /There is no shard 2/);
	assert.throws(() => world.shardOf('audit', 'acme'), /'audit' has no shards/);
	await assert.rejects(world.moveTenant('acme', 9), /There is no shard 9/);
	await assert.rejects(world.moveTenant('', 1), { code: 'FLOTILLA_MOVE_REJECTED' });
}
