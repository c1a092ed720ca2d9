import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync, StatementSync } from 'node:sqlite';
import { test } from 'node:test';
import { Replay } from '../features/sagas/testing-replay.ts';
import { Flows, FlowsApp } from '../features/sagas/testing-sagas.ts';

const SLEEPING = 100_000;

test('sleeping sagas are read only for their count, and the more there are, the less often', async (t) => {
	await using replay = new Replay();
	const flows = new FlowsApp({ nap: (s, { n }) => s.sleep('nap', n) });
	await replay.stop(await replay.start(flows.app));
	using database = new DatabaseSync(join(replay.directory, 'data', 'flows.sqlite'));
	database.exec(`
		with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${SLEEPING})
		insert into flotilla_sagas (id, operation, input, context, depth, idempotency_key, state, outcome, worker,
			epoch, wake_at_ms, failed_attempts, counted_attempts, error, began_at_ms, changed_at_ms)
		select 'sleeper-' || n, 'flows@1/run', '{"code":"nap"}', '{}', 0, '', 'waiting', '', '', 1, 9e15, 0, 0, '', 0, 0 from numbers`);

	const texts: string[] = [];
	for (const name of ['run', 'all'] as const) {
		const original: () => unknown = StatementSync.prototype[name];
		t.mock.method(StatementSync.prototype, name, function (this: StatementSync, ...values: []) {
			if (this.sourceSQL.includes('flotilla_sagas')) texts.push(this.sourceSQL);
			return original.apply(this, values);
		});
	}
	const fleet = await replay.start(flows.app, 'data', { limits: { sagaReplayChecks: 100 } });
	const endMs = replay.clock.wallMs() + 3 * SLEEPING;
	await replay.settled(fleet.client(Flows).run({ code: 'nap', n: 5 }));
	await replay.until(() => replay.clock.wallMs() >= endMs, 500);
	t.mock.restoreAll();

	const countsOf = (states: string): number =>
		texts.filter((text) => text.includes(`state in (${states}) group by`)).length;
	// The other sagas are counted every 10 seconds. The service without any counts nothing.
	const [awake, asleep] = ["'running', 'compensating', 'failed'", "'waiting', 'expected'"].map(
		countsOf,
	);
	assert.ok(Number(awake) > 20 && Number(awake) <= 35, `${awake} counts`);
	assert.ok(Number(asleep) > 0 && Number(asleep) <= 5, `${asleep} counts`);
	for (const text of new Set(texts)) {
		const plan = database.prepare(`explain query plan ${text}`).all();
		const details = plan.map(({ detail }) => detail).join();
		assert.doesNotMatch(details, /SCAN flotilla_sagas/, text);
		if (/where id in/.test(text)) assert.doesNotMatch(details, /by_time/, text);
	}
});
