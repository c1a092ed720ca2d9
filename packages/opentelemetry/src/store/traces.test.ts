import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '../limits.ts';
import { from, startMs, TestStore, times, traceIdOf } from './testing-store.ts';

/** More ordinary traces than the store keeps. */
const crowd = times(1_500, (number) => ({ trace: 100_000 + number, name: 'crowd' }));

test('under load, failed and slow traces are kept whole, and all are counted', async () => {
	using kept = new TestStore();
	kept.write(crowd);
	kept.write(
		times(2_000, (trace) => ({ trace, id: 2, parent: 1, kind: 'internal' })),
		from('two', 'first'),
	);
	kept.write(
		times(2_000, (trace) => ({
			trace,
			failed: trace % 500 === 7,
			durationMs: trace % 400 === 0 ? 90 : 1,
		})),
	);
	const { rows } = await kept.ask('traces', { operation: 'place' });
	assert.ok(rows.every(({ spanCount }) => spanCount === 2));
	// The first one is the example of its route.
	assert.deepEqual(
		(await kept.found({ operation: 'place' })).toSorted((a, b) => a - b),
		[1, 7, 400, 507, 800, 1_007, 1_200, 1_507, 1_600, 2_000],
	);
	assert.equal((await kept.found({ operation: 'crowd' })).length, 1_001);
	assert.partialDeepStrictEqual((await kept.ask('operations')).rows, [
		{ calls: 2_000, failed: 4 },
		{ calls: 1_500 },
	]);
});

test('a late span joins its trace after a restart, under load, and once if it comes twice', async () => {
	using kept = new TestStore();
	kept.write([{ trace: 1 }]);
	kept.restart();
	kept.nowMs += 3_600_000;
	kept.write(crowd);
	for (const _ of [1, 2]) kept.write([{ trace: 1, id: 2, parent: 1, kind: 'internal' }]);
	assert.partialDeepStrictEqual(await kept.ask('trace', { traceId: traceIdOf(1) }), {
		startMs,
		spanCount: 2,
	});
	assert.deepEqual(await kept.found({ toMs: startMs }), [1]);
});

test('a search finds the traces in which one span meets all conditions', async () => {
	using kept = new TestStore();
	const charge = { id: 2, parent: 1, name: 'charge', service: 'payments', peer: 'orders' };
	kept.write([{ trace: 1 }, { trace: 1, ...charge, failed: true }]);
	kept.nowMs += 1_000;
	kept.write([
		{ trace: 2, durationMs: 50, outcome: 'soldOut' },
		{ trace: 2, ...charge },
	]);
	kept.write([{ trace: 0xa3, failed: true }]);
	for (const [input, wanted] of [
		[{}, [0xa3, 2, 1]],
		[{ failed: true }, [0xa3, 1]],
		[{ failed: false }, [2]],
		[{ failed: true, service: 'orders' }, [0xa3]],
		[{ from: 'orders', to: 'payments' }, [2, 1]],
		[{ from: 'payments', to: 'orders' }, []],
		[{ outcome: 'soldOut' }, [2]],
		[{ minMs: 50 }, [2]],
		[{ minMs: 50, operation: 'charge' }, []],
		[{ fromMs: startMs + 1, limit: 1 }, [0xa3, 2]],
		[{ traceId: traceIdOf(0xa3).slice(0, -1) }, [0xa3]],
	] as const) {
		assert.deepEqual(await kept.found(input), wanted, JSON.stringify(input));
	}
});

test('cursors lead through all traces once, also when each search runs out of time', async () => {
	using kept = new TestStore({ searchMs: 0 });
	kept.write(times(600, (trace) => ({ trace, name: trace === 1 ? 'rare' : 'usual' })));
	const sizes = async (input: object) =>
		(await kept.pages('traces', input)).map(({ rows }) => rows.length);
	assert.deepEqual(await sizes({}), [200, 200, 200]);
	assert.deepEqual(await sizes({ operation: 'rare' }), [0, 0, 1]);
	assert.deepEqual(
		await kept.found(),
		times(600, (number) => 601 - number),
	);
	await assert.rejects(kept.ask('map'), { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
});

test('a trace has at most 10,000 spans, and keeps its root', async () => {
	using kept = new TestStore();
	const read = () => kept.ask('trace', { traceId: traceIdOf(1) });
	kept.write(
		times(limits.traceSpans, (parent) => ({ trace: 1, id: parent + 1, parent, kind: 'internal' })),
	);
	assert.partialDeepStrictEqual(await read(), { spanCount: 10_000, droppedSpans: 0 });
	kept.write([{ trace: 1, name: 'root', durationMs: 9 }]);
	assert.partialDeepStrictEqual(await read(), { name: 'root', spanCount: 10_000, droppedSpans: 1 });
});

test('a clock that is an hour off moves no span out of its parent, and no call out of the map', async () => {
	for (const offMs of [-3_600_000, 0, 3_600_000]) {
		using kept = new TestStore();
		const traceId = traceIdOf(1);
		const atMs = startMs + offMs;
		const line = {
			timeMs: atMs + 50,
			level: 'info',
			service: 'far',
			message: '',
			fields: {},
			traceId,
		} as const;
		kept.nowMs += 100;
		kept.write([{ trace: 1, kind: 'client', startMs, durationMs: 100 }]);
		kept.write(
			[
				{ trace: 1, id: 3, parent: 2, service: 'far', kind: 'internal', startMs: atMs + 30 },
				{ trace: 1, id: 2, parent: 1, service: 'far', startMs: atMs + 10, durationMs: 80 },
			],
			{ ...from('far'), lines: [line] },
		);
		const trace = await kept.ask('trace', { traceId });
		assert.deepEqual(
			trace?.spans.map((span) => span.startMs - startMs),
			[0, 10, 30],
		);
		assert.equal(trace?.logs[0]?.timeMs, startMs + 50);
		assert.equal(trace?.clockSkewMs, Math.abs(offMs));
		assert.equal((await kept.ask('map')).edges[0]?.calls, 1);
		assert.equal((await kept.ask('logs', { fromMs: startMs, toMs: kept.nowMs })).rows.length, 1);
	}
});

test('a large trace shows each new span, but its row is rewritten only now and then', async () => {
	using kept = new TestStore();
	const counts = async () => [
		(await kept.ask('trace', { traceId: traceIdOf(1) }))?.spanCount,
		(await kept.ask('traces')).rows[0]?.spanCount,
	];
	kept.write(times(1_000, (id) => ({ trace: 1, id })));
	kept.write([{ trace: 1, id: 2_001, parent: 1 }]);
	kept.restart();
	assert.deepEqual(await counts(), [1_001, 1_000]);
	await kept.store.tend();
	assert.deepEqual(await counts(), [1_001, 1_001]);
	kept.write([{ trace: 1, id: 2_002, parent: 1, failed: true }]);
	assert.deepEqual(await kept.found({ failed: true }), [1]);
});

test('a trace has the outcome of a rejected step of its saga, and has not failed', async () => {
	using kept = new TestStore();
	const step = { kind: 'internal', attributes: { 'flotilla.saga.id': '17' } } as const;
	kept.write([{ trace: 1 }, { trace: 1, id: 2, parent: 1, ...step, outcome: 'declined' }]);
	assert.partialDeepStrictEqual((await kept.ask('traces')).rows, [
		{ outcome: 'declined', failed: false },
	]);
});
