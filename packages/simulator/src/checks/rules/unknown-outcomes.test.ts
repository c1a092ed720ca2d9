// A lost response to one call needs a fault at one moment, so these runs are written by hand.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FlotillaError } from 'flotilla';
import type { Recording } from '../../recording/recording.ts';
import { unknownOutcomes } from './unknown-outcomes.ts';

/** A handler responds at 10 ms. Its call takes effect, but fails. */
function warningsOfCallAt(atMs: number): number {
	const error = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'The connection was lost.');
	const effect = { transactions: [{ committedMs: atMs + 1, actions: [{ kind: 'emit' }] }] };
	const call = { kind: 'call', atMs, effects: [effect], end: { atMs: atMs + 2, error } };
	const run = { actions: [call], end: { atMs: 10, result: undefined } };
	return unknownOutcomes({ runs: [run] } as unknown as Recording).length;
}

test('a handler has not ignored the outcome of a call that a timer makes after its response', () => {
	assert.equal(warningsOfCallAt(5), 1);
	assert.equal(warningsOfCallAt(60_000), 0);
});
