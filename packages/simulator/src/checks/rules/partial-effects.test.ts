// A stale attempt needs a slow poll at one moment, which a scenario cannot arrange. So these runs are written by hand.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Recording } from '../../recording/recording.ts';
import type { Ending, HandlerRun } from '../../recording/records.ts';
import { shapeOf } from '../../recording/statements/sql-shape.ts';
import { partialEffects } from './partial-effects.ts';

function runOf(given: object): HandlerRun {
	const common = { service: 'courses', traceId: 't', actions: [], transactions: [] };
	return { ...common, ...given } as unknown as HandlerRun;
}

/** A saga pays without a compensation and ends like this. A later attempt fails at once. */
function warningsAfter(end: Ending | undefined): readonly string[] {
	const saga = { kind: 'command', name: 'courses@1/enrol', key: 'saga', isSaga: true };
	const first = runOf({ ...saga, startMs: 0, end });
	const steps = [1, 2].map((startMs) =>
		runOf({ kind: 'step', key: `step ${startMs}`, startMs, cause: { kind: 'step', run: first } }),
	);
	const statement = { strings: ['update accounts set balance = balance - 1'], values: [] };
	const transaction = { run: steps[0], committedMs: 1, actions: [], statements: [] as unknown[] };
	transaction.statements.push({
		statement,
		original: statement,
		shape: shapeOf(statement.strings),
		transaction,
	});
	steps[0]?.transactions.push(transaction as never);
	const error = { '~flotilla': 'declared-error', code: 'already' };
	const later = runOf({ ...saga, startMs: 5, end: { atMs: 6, error } });
	const recording = { runs: [first, ...steps, later] } as unknown as Recording;
	return partialEffects(recording).map(({ name }) => name);
}

test('an attempt that fails after its saga has completed leaves nothing behind', () => {
	assert.deepEqual(warningsAfter(undefined), ['suspected missing compensation in courses@1/enrol']);
	assert.deepEqual(warningsAfter({ atMs: 3, result: undefined }), []);
});
