// Opens the data that `freeze.ts` has left, whose keys and ids derive from version 2 of a contract.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestOptions, test } from 'node:test';
import type { Engine } from '../storage/released/frozen-data.ts';
import { thaw } from '../storage/released/reopen.ts';
import { runAt } from '../tenants/testing-tenants.ts';
import { expectEffects, principalOf } from './testing-effects.ts';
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
}
