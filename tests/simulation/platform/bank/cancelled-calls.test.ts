import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Bank } from './contracts.ts';

/** The maximum number of concurrent transactions in one process. Others wait. */
const CONNECTIONS = 10;
const CALLS = 40;

const app = import.meta.resolve('./app.ts');
const options = { seed: 1, instances: 1, clients: 1, faults: 'none', entries: 10_000 } as const;

test('an overloaded database does nothing for cancelled calls', async () => {
	const { failures, entries } = await simulate(app, options, async (world) => {
		const bank = world.client(Bank);
		await bank.total();
		world.faults.pause('db-bank', 5_000);
		await world.times(CALLS, async (index) => {
			const transfer = { from: 'ada', to: 'bob', amount: 1 };
			const caller = { idempotencyKey: `${index}`, timeoutMs: 1_000 };
			await assert.rejects(bank.transfer(transfer, caller), { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
		});
		await world.sleep(10_000);
		assert.deepEqual(await bank.total(), { total: 300 });
	});
	assert.deepEqual(failures, []);
	const asked = entries.filter(
		({ kind, text }) => kind === 'sql' && /from flotilla_once where scope /.test(text),
	);
	assert.ok(asked.length > 0 && asked.length <= CONNECTIONS, `${asked.length} were looked up`);
	const wrote = entries.filter(({ kind, text }) => kind === 'sql' && /^update accounts/.test(text));
	assert.deepEqual(wrote, []);
});
