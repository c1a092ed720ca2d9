import assert from 'node:assert/strict';
import { test } from 'node:test';
import { numbered } from './row-numbers.ts';

const row = (name: string, count: number) => ({ name, count });

test('a row keeps its number through an update that moves it', () => {
	const first = numbered([row('a', 1), row('b', 1), row('b', 1), row('c', 1)], new Map());
	const second = numbered([row('b', 1), row('b', 1), row('d', 5), row('c', 2), row('a', 3)], first);
	assert.deepEqual(Object.fromEntries(second), {
		1: row('a', 3),
		2: row('b', 1),
		3: row('b', 1),
		4: row('c', 2),
		5: row('d', 5),
	});
	assert.deepEqual([...numbered([row('c', 2)], second).keys()], ['4']);
});
