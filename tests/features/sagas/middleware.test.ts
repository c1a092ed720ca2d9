import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, FlotillaError, service } from 'flotilla';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import { feature } from 'flotilla/feature';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';

const By = z.object({ by: z.string() });
const Payouts = contract('payouts', {
	version: 1,
	commands: { request: {}, parent: {}, payOut: { input: By } },
	events: { requested: { data: By, key: 'by' } },
});
const ways = ['child', 'job', 'subscriber', 'transaction'];

async function start(opened: AsyncDisposableStack) {
	const state = { isFrozen: false, seen: [] as string[], paid: [] as string[] };
	const guard = feature({
		name: 'guard',
		create: () => ({
			middleware: ({ operation, input, principal }, next) => {
				if (operation.name !== 'payOut') return next();
				state.seen.push(`${By.parse(input).by} of ${principal?.tenant}`);
				if (state.isFrozen) throw new FlotillaError('FLOTILLA_FORBIDDEN', 'Payouts are frozen.');
				return next();
			},
		}),
	});
	const payouts = service(
		Payouts,
		{ needs: { self: Payouts }, migrations: [] },
		({ tx, saga }) => ({
			commands: {
				request: () =>
					tx(async (t) => {
						await t.startSaga.payOut({ by: 'transaction' });
						await t.startSaga.parent();
						t.enqueue.self.payOut({ by: 'job' });
						t.emit.requested({ by: 'subscriber' });
					}),
				parent: () => saga((s) => s.child.payOut('pay', { by: 'child' })),
				payOut: ({ by }) =>
					saga(async (s) => {
						await s.sleep('review', 5);
						await s.step('transfer', () => void state.paid.push(by));
					}),
			},
			on: { self: { requested: (data, { t }) => t.startSaga.payOut(data) } },
		}),
	);
	const { path: dataDir } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'flotilla-guard-')));
	const guarded = app('bank', [payouts], { features: [guard] });
	const fleet = opened.use(await run(guarded, { dataDir, logLevel: 'error' }));
	const principal = { issuer: 'test', subject: 'ada', tenant: 'acme', scopes: [] };
	return { state, fleet, client: fleet.client(Payouts, { principal }) };
}

test('middleware sees the start of each saga once, however it starts', async () => {
	await using opened = new AsyncDisposableStack();
	const { state, client } = await start(opened);
	await Promise.all([client.request(), client.payOut({ by: 'call' })]);
	await eventually(async () => assert.deepEqual(state.paid.toSorted(), ['call', ...ways]));
	assert.deepEqual(
		state.seen.toSorted(),
		['call', ...ways].map((by) => `${by} of acme`),
	);
});

test('a saga that middleware rejects runs no step, and operators see why', async () => {
	await using opened = new AsyncDisposableStack();
	const { state, fleet, client } = await start(opened);
	state.isFrozen = true;
	await client.request();
	const sagas = adminClient(SagasAdmin, fleet);
	const rejected = async () => (await sagas.list({ error: 'Payouts are frozen' })).items;
	await eventually(async () => assert.equal((await rejected()).length, 3));
	assert.deepEqual(state.paid, []);

	state.isFrozen = false;
	for (const { id } of await rejected()) await sagas.retry({ id });
	const paid = () => state.paid.filter((by) => by !== 'job').sort();
	await eventually(async () => assert.deepEqual(paid(), ['child', 'subscriber', 'transaction']));
});
