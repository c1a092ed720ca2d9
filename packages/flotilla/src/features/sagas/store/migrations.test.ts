import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { withoutConcurrently } from '../../../database/statements/portable-sql.ts';
import { sagasMigrations } from './migrations.ts';
import { shownState } from './states.ts';

const stored = `
	insert into flotilla_sagas (id, state, outcome, owner, attempts, bugs, version, operation, input, context, depth,
		idempotency_key, epoch, wake_at_ms, error, began_at_ms, changed_at_ms)
	select *, 2, '', '', '{}', 0, '', 1, 0, '', 0, 0 from (values
		('running', 'running', '', 'here', 0, 0), ('retrying', 'running', '', '', 3, 2), ('waiting', 'sleeping', '', '', 0, 0),
		('compensating', 'undoing', '{"code":"no"}', '', 0, 0), ('failed', 'blocked', '', '', 9, 9), ('expected', 'expected', '', '', 0, 0),
		('completed', 'ended', 'answered', '', 0, 0), ('rejected', 'ended', '{"code":"answered"}', '', 0, 0),
		('compensated', 'ended', '{"reason":"why"}', '', 0, 0), ('terminated', 'ended', '{"reason":"why","isTerminated":true}', '', 0, 0));
	insert into flotilla_saga_steps (step, state, saga, value, is_undoable, number, at_ms)
	select *, 'running', '', 1, 1, 0 from (values
		('begun', 'begun'), ('waits', 'waits'), ('done', 'done'), ('rejected', 'refused'), ('compensated', 'undone'), ('patched', 'patched'));`;

test('a migration gives stored sagas and steps the names that operators see, and the former statements fail after it', () => {
	using database = new DatabaseSync(':memory:');
	// The others list ids in tables that this test lacks.
	for (const { name, sql: text } of sagasMigrations.filter(
		({ name }) => !name.includes('of-tenants'),
	)) {
		if (name.endsWith('saga-state-names')) database.exec(stored);
		database.exec(withoutConcurrently(typeof text === 'string' ? text : text.sqlite));
	}
	const shown = `select *, ${shownState.strings.join('?')} as shown from flotilla_sagas`;
	const sagas = database.prepare(shown).all(...(shownState.values as string[]));
	const steps = database.prepare('select * from flotilla_saga_steps').all();
	assert.deepEqual([sagas.length, steps.length], [10, 6]);
	for (const saga of sagas)
		assert.deepEqual(
			[saga.shown, saga.since_version],
			[saga.id, saga.id === 'expected' ? null : 2],
		);
	for (const step of steps) assert.deepEqual([step.state, step.is_compensable], [step.step, 1]);
	assert.partialDeepStrictEqual(sagas[1], { failed_attempts: 3, counted_attempts: 2 });
	for (const column of ['owner', 'attempts'])
		assert.throws(() => database.prepare(`select ${column} from flotilla_sagas`), /no such column/);
});
