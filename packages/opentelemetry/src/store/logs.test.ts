import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { Line } from '../batch.ts';
import { startMs, TestStore, times, traceIdOf } from './testing-store.ts';

const line: Line = {
	timeMs: startMs,
	level: 'info',
	service: 'orders',
	message: 'usual',
	fields: {},
};

test('lines are found by words, level, service and trace, and no text is an error', async () => {
	using kept = new TestStore();
	const lines: Line[] = [
		{ ...line, message: 'The card was declined', traceId: traceIdOf(1) },
		{ ...line, level: 'error', service: 'cards', fields: { error: 'Café: ECONNREFUSED 10.0.0.7' } },
		{ ...line, level: 'warn', message: '<b>card</b> NOT found' },
	];
	kept.write([], { lines });
	for (const [input, wanted] of [
		[{ text: 'CARD' }, [3, 1]],
		[{ text: 'decl card' }, [1]],
		[{ text: 'cafe 10.0.0.7' }, [2]],
		[{ text: 'card NOT' }, [3]],
		[{ level: 'warn' }, [3, 2]],
		[{ service: 'cards' }, [2]],
		[{ traceId: traceIdOf(1) }, [1]],
		[{ afterId: 2 }, [3]],
		[{ afterId: 3 }, []],
		[{ fromMs: startMs + 1 }, []],
	] as const) {
		assert.deepEqual(
			(await kept.ask('logs', input)).rows.map(({ id }) => id),
			wanted,
			JSON.stringify(input),
		);
	}
	await fc.assert(
		fc.property(
			fc.string({ unit: 'binary-ascii' }),
			async (text) => void (await kept.ask('logs', { text })),
		),
	);
});

test('cursors lead through all lines once, also when a search runs out of time', async () => {
	using kept = new TestStore({ searchMs: 0 });
	kept.write([], {
		lines: times(20_100, (id) => (id <= 350 ? { ...line, message: 'rare' } : line)),
	});
	const pages = await kept.pages('logs', { text: 'rare' });
	assert.deepEqual(
		pages.flatMap(({ rows }) => rows.map(({ id }) => id)),
		times(350, (number) => 351 - number),
	);
	assert.equal(pages[0]?.rows.length, 200);
	assert.deepEqual(await kept.ask('logs', { service: 'none' }), { rows: [], next: '100' });
});

test('a page of long lines ends at its size, and the next one has the rest', async () => {
	using kept = new TestStore();
	const fields = Object.fromEntries(times(32, (id) => [`field${id}`, '\x01'.repeat(4_096)]));
	kept.write([], { lines: times(8, () => ({ ...line, fields })) });
	const pages = await kept.pages('logs', {});
	assert.deepEqual(
		pages.map(({ rows }) => rows.map(({ id }) => id)),
		[
			[8, 7, 6, 5, 4],
			[3, 2, 1],
		],
	);
});
