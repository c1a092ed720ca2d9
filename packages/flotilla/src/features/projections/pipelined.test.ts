import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Handles } from '../../database/session/handles.ts';
import { defaultLimits } from '../../limits.ts';
import { pipelined } from './pipelined.ts';

test('only a step that has more to do than its statement holds up the next one', async () => {
	const sent: string[] = [];
	const result = Promise.withResolvers<{ rows: []; changes: number }>();
	const query = ({ strings }: { readonly strings: readonly string[] }) => {
		sent.push(strings.join());
		return result.promise;
	};
	const ended = pipelined(new Handles('sqlite', defaultLimits).writer({ query }).t, [
		(t) => t.run`a`,
		(t) => t.run`b`.then(() => t.run`c`),
		(t) => t.run`d`,
	]);
	await new Promise(setImmediate);
	assert.deepEqual(sent, ['a', 'b']);
	result.resolve({ rows: [], changes: 1 });
	await ended;
	assert.deepEqual(sent, ['a', 'b', 'c', 'd']);
});
