// The steps of sagas that share a commit on PostgreSQL each check their worker, without a round trip each.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { sql } from 'flotilla';
import type { SqlSession } from 'flotilla/engine';
import { openPostgresProxy } from '../../benchmarks/src/load/postgres-proxy.ts';
import { runTag } from '../../packages/flotilla/src/database/session/reading.ts';
import { sagasMigrations } from '../../packages/flotilla/src/features/sagas/store/migrations.ts';
import { isLostSaga, writeSaga } from '../../packages/flotilla/src/features/sagas/store/rows.ts';
import { databasesOn } from '../topologies/calls/testing-processes.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const claims = Array.from({ length: 32 }, (_, n) => ({ id: `${n + 1}`, worker: 'here', epoch: 2 }));
type Claim = (typeof claims)[number];

async function open(opened: AsyncDisposableStack) {
	const proxy = opened.use(await openPostgresProxy(url));
	const prefix = `test_${randomBytes(4).toString('hex')}_`;
	const database = await databasesOn({ url: proxy.url, prefix }).open('trips', { directory: '' });
	opened.defer(() => database.close());
	const script = (text: string) => database.exclusive((session) => session.script(text));
	opened.defer(() => script(`drop schema ${prefix}trips cascade`));
	// The others build indexes, or list the ids of earlier releases in tables that this test lacks.
	const tables = sagasMigrations.filter(
		({ name, transaction }) => transaction !== false && !name.includes('of-tenants'),
	);
	for (const { sql: text } of tables) await script(typeof text === 'string' ? text : text.postgres);
	await script(sagas(1, claims.length));
	const step = (name: string, claim: Claim) =>
		database.transaction((session) => writeStep(session, name, claim), 'read-committed');
	return { database, proxy, script, step };
}

function sagas(first: number, last: number): string {
	return `
		insert into flotilla_sagas (id, operation, input, context, depth, idempotency_key, state, outcome, worker, epoch,
			wake_at_ms, failed_attempts, counted_attempts, error, began_at_ms, changed_at_ms)
		select n, '', '', '{}', 0, '', 'running', '', 'here', 2, 0, 0, 0, '', 0, 0 from generate_series(${first}, ${last}) as n`;
}

function writeStep(session: SqlSession, step: string, claim: Claim): Promise<void> {
	const entry = { step, state: 'begun', value: '', isCompensable: false, number: 1 } as const;
	return writeSaga({ run: runTag(session) }, claim, { entries: [entry], taken: [], now: sql`1` });
}

test('concurrent steps take fewer round trips than there are steps', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { proxy, step } = await open(opened);
	const round = (name: string) => Promise.all(claims.map((claim) => step(name, claim)));
	// After these, a group predicts that each step still owns its saga.
	for (let count = 0; count < 5; count++) await round(`first ${count}`);
	const before = proxy.traffic().roundTrips;
	for (let count = 0; count < 10; count++) await round(`step ${count}`);
	const each = (proxy.traffic().roundTrips - before) / (10 * claims.length);
	assert.ok(each < 1, `${each} round trips for each step`);
});

const losses: Readonly<Record<string, Claim>> = {
	'has another owner': { id: '1', worker: 'elsewhere', epoch: 2 },
	'has a later epoch': { id: '1', worker: 'here', epoch: 1 },
	'was deleted': { id: 'deleted', worker: 'here', epoch: 2 },
};

for (const [loss, lost] of Object.entries(losses)) {
	test(`a saga that ${loss} writes no step, and its neighbors do`, { skip }, async () => {
		await using opened = new AsyncDisposableStack();
		const { database, step } = await open(opened);
		await assert.rejects(step('alone', lost), isLostSaga);
		for (const place of [0, 1, 16, claims.length]) {
			const all = claims.toSpliced(place, 0, lost);
			const steps = all.map((claim) => step(claim === lost ? 'lost' : `step ${place}`, claim));
			await assert.rejects(steps[place] as Promise<void>, isLostSaga);
			await Promise.all(steps.toSpliced(place, 1));
		}
		const { rows } = await database.snapshot((session) =>
			session.query(sql`
				select count(*) as steps, count(*) filter (where step not like 'step %') as lost from flotilla_saga_steps`),
		);
		assert.deepEqual(rows, [{ steps: 4 * claims.length, lost: 0 }]);
	});
}

test('a step reads one saga, although the table was small when the server made its plan', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database, script, step } = await open(opened);
	const [claim] = claims as [Claim];
	await script('analyze flotilla_sagas');
	// The server keeps a generic plan after five runs.
	for (let count = 0; count < 10; count++) await step(`step ${count}`, claim);
	await script(sagas(claims.length + 1, 5_000));
	const rowsRead = await database.transaction(async (session) => {
		const count = async () => {
			const { rows } = await session.query(sql`
				select seq_tup_read + idx_tup_fetch as n from pg_stat_xact_user_tables
				where relid = cast('flotilla_sagas' as regclass)`);
			return Number(rows[0]?.n);
		};
		const before = await count();
		await writeStep(session, 'last', claim);
		return (await count()) - before;
	}, 'read-committed');
	assert.equal(rowsRead, 1);
});
