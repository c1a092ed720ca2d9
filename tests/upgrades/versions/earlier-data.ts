// Opens the data that `freeze.ts` and `freeze-ledger.ts` have left, whose keys and ids derive from version 2 of a contract.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestOptions, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { runAt } from '../../features/tenants/testing-tenants.ts';
import type { Engine } from '../released/frozen-data.ts';
import { thaw } from '../released/reopen.ts';
import { expectEffects, principalOf } from './testing-effects.ts';
import { ledger, ledgerFor } from './testing-ledger.ts';
import { effectsOfPayment, InCents, till } from './till.ts';

const version = '29348c29';

export function reopenInVersion2(kind: Engine, options: TestOptions = {}): void {
	test(
		`the keys and the half-done work that ${version} has left in version 2 take effect once`,
		options,
		async (t) => {
			await using opened = new AsyncDisposableStack();
			const archive = join(import.meta.dirname, `${version}-${kind}.tar.gz`);
			const place = await thaw(t, opened, { version, kind, archive });
			const fleet = opened.use(await runAt(place, till(2)));
			const payments = fleet.client(InCents, { principal: principalOf('acme') });
			const id = readFileSync(join(place.directory, 'command-id'), 'utf8');
			const paid = await payments.pay({ ref: 'paid', amount: 500 }, { idempotencyKey: 'paid' });
			assert.deepEqual(paid, { id, amount: 500 });
			for (const ref of ['in a step', 'asleep'])
				assert.equal(
					(await payments.subscribe({ ref, amount: 700 }, { idempotencyKey: ref })).amount,
					700,
				);
			await expectEffects(fleet, [
				...effectsOfPayment('paid', 'acme', 5),
				...effectsOfPayment('in a job', 'acme', 9),
				'acme/in a step charged 700',
				'acme/asleep charged 700',
				'acme/delayed reminded 300',
			]);
		},
	);

	test(`the ledger that ${version} has left in version 2 opens`, options, async (t) => {
		await using opened = new AsyncDisposableStack();
		const archive = join(import.meta.dirname, `${version}-ledger-${kind}.tar.gz`);
		const place = await thaw(t, opened, { version, kind, archive });

		await t.test('its projection keeps its tables, in version 3 and back', async () => {
			const applied: string[] = [];
			let booked = 1;
			for (const major of [2, 3, 2]) {
				await using fleet = await runAt(place, ledger(major, applied));
				await ledgerFor(fleet, 'acme').book({ id: `in ${major}` });
				const count = ++booked;
				while ((await ledgerFor(fleet, 'acme').entries()).length < count) await setTimeout(20);
			}
			assert.deepEqual(applied, ['in 2', 'in 3', 'in 2']);
		});

		await t.test(
			'the early signal of a webhook reaches its only tenant, and no later one',
			async () => {
				await using fleet = await runAt(place, ledger(2));
				const [acme, globex, id] = [ledgerFor(fleet, 'acme'), ledgerFor(fleet, 'globex'), 'early'];
				for (const client of [globex, acme]) await client.open({ id });
				assert.equal(await acme.outcome({ id }), 'a webhook');
				await globex.pay({ id, by: 'globex' });
				assert.equal(await globex.outcome({ id }), 'globex');
			},
		);
	});
}
