import assert from 'node:assert/strict';
import { simulation } from '@flotilla/simulator';
import { principalOf } from './testing-effects.ts';
import { describe, effectsOfPayment, InEuros } from './till.ts';

const rollout = {
	old: import.meta.resolve('./version-1.ts'),
	new: import.meta.resolve('./version-2.ts'),
};

export const majorVersion = simulation(
	'a major version is rolled out and back with keys, sagas, jobs and events in flight',
	rollout.new,
	{ rollout, instances: 2, forMs: 10_000 },
	async (world) => {
		const expected: string[] = [];
		const customer = async (tenant: string): Promise<void> => {
			const payments = world.client(InEuros, { principal: principalOf(tenant) });
			for (let amount = 1; amount <= 8; amount++) {
				const [due, key] = [{ ref: `r${amount}`, amount }, { idempotencyKey: `key ${amount}` }];
				const first = await world.retry(() => payments.pay(due, key));
				await world.retry(() => payments.remindLater(due, key));
				const subscribed = await world.retry(() =>
					payments.subscribe({ ref: `s${amount}`, amount }, key),
				);
				assert.deepEqual([first.amount, subscribed.amount], [amount, amount]);
				assert.deepEqual(await world.retry(() => payments.pay(due, key)), first);
				const cents = amount * 100;
				expected.push(
					...effectsOfPayment(due.ref, tenant, amount),
					describe({ kind: 'reminded', ref: due.ref, tenant, cents }),
					describe({ kind: 'charged', ref: `s${amount}`, tenant, cents }),
				);
			}
		};
		await Promise.all(['acme', 'globex'].map(customer));
		world.eventually('each key has had its effects once', () => {
			const rows = ['payments', 'bank', 'audit'].flatMap(
				(one) => world.rows(one)`select * from effects`,
			);
			assert.deepEqual(rows.map(describe).sort(), expected.toSorted());
		});
	},
);
