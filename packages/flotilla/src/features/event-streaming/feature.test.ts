import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advancing } from '../../call/testing-advancing.ts';
import type { EventReaderOptions } from '../../service/event-stream.ts';
import { eventLimits } from '../events/limits.ts';
import { streamingLimits } from './limits.ts';
import { TestedNotes } from './testing-notes.ts';

/** The texts of the first events of a stream. */
async function first(
	notes: TestedNotes,
	count: number,
	options: EventReaderOptions<'written' | 'struck'>,
): Promise<string> {
	const texts: string[] = [];
	for await (const { data } of notes.environment.events(options)) {
		if (texts.push(data.text) === count) break;
	}
	return texts.join('');
}

test('a stream begins at the start, a position, a time or a token, and continues live', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	const times: Date[] = [];
	for (const text of 'abcde') {
		times.push(new Date(notes.clock.wallMs()));
		await notes.write([text]);
		notes.clock.advance(streamingLimits.eventTimeSkewMs * 0.7);
	}
	for (const [place, time] of times.entries())
		assert.equal(await first(notes, 1, { from: { time } }), 'abcde'[place]);
	const now = first(notes, 1, { from: 'now' });
	const all = first(notes, 6, { from: 'start' });
	assert.equal(await first(notes, 2, { from: { position: 2 } }), 'bc');
	assert.equal(await first(notes, 2, { from: { token: await notes.tokenAt(2) } }), 'cd');
	await notes.write(['f']);
	assert.deepEqual([await all, await now], ['abcdef', 'f']);
});

test('a stream has only the wanted events, however many others lie between', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	await notes.write(['a'], 'bob');
	for (const _ of [1, 2]) await notes.write(Array(600).fill('x'));
	await notes.call(({ tx }) => tx((t) => t.emit.struck({ by: 'bob', text: 'b' })));
	assert.equal(await first(notes, 2, { from: 'start', key: 'bob' }), 'ab');
	assert.equal(await first(notes, 1, { from: 'start', only: ['struck'] }), 'b');
});

test('a stream rejects a start that its log never had', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	const tokens = [
		'',
		await notes.write(['a']),
		await notes.tokenAt(2),
		'notes:1.x',
		'others:1',
	].map((token) => ({ token }));
	for (const from of [
		...tokens,
		{ position: 0 },
		{ position: 1.5 },
		{ time: new Date(Number.NaN) },
	]) {
		await assert.rejects(first(notes, 1, { from }), { code: 'FLOTILLA_POSITION_INVALID' });
	}
});

test('a waiting stream fails when the end of its log is deleted by hand', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	await notes.write([...'abc']);
	const stream = notes.environment.events({ from: { position: 3 } })[Symbol.asyncIterator]();
	await stream.next();
	const next = assert.rejects(stream.next(), { code: 'FLOTILLA_POSITION_INVALID' });
	await notes.call(({ tx }) =>
		tx(async (t) => void (await t.run`delete from flotilla_log where position > 1`)),
	);
	await advancing(notes.clock, next, 100);
});

test('a stream fails where retention has overtaken it, having read no more than a page ahead', async () => {
	await using notes = new TestedNotes();
	await notes.start({ eventRetentionMs: 1_000 });
	const half = 'x'.repeat(streamingLimits.pageBytes / 2);
	await notes.write([half, half, 'c', 'd']);
	const slow = notes.environment.events({ from: 'start' })[Symbol.asyncIterator]();
	await slow.next();
	notes.clock.advance(eventLimits.sweepIntervalMs);
	await notes.until(0, async () => (await notes.operate('events/log', { last: 2 })).length === 1);
	assert.equal((await slow.next()).value.position, 2);
	await assert.rejects(slow.next(), { code: 'FLOTILLA_POSITION_EXPIRED' });
	await assert.rejects(first(notes, 1, { from: { token: await notes.tokenAt(2) } }), {
		code: 'FLOTILLA_POSITION_EXPIRED',
	});
	for (const from of ['start', { token: await notes.tokenAt(3) }, { time: new Date(0) }] as const)
		assert.equal(await first(notes, 1, { from }), 'd');
});

test('gaps between positions cost a stream nothing, and do not count as deleted events', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	await notes.write(['a', 'b']);
	notes.clock.advance(2 * streamingLimits.eventTimeSkewMs);
	const time = new Date(notes.clock.wallMs());
	await notes.write(['c'], 'bob');
	await notes.spread();
	for (const from of ['start', { position: 1 }, { token: 'notes:0' }] as const)
		assert.equal(await first(notes, 3, { from }), 'abc');
	for (const from of [{ position: 2_000_001 }, { token: await notes.tokenAt(2000000) }, { time }])
		assert.equal(await first(notes, 1, { from }), 'c');
	assert.equal(await first(notes, 1, { from: 'start', key: 'bob' }), 'c');
	// One page for each stream, and one more to find 'start'.
	assert.equal(notes.statements.filter((text) => text.includes('as page')).length, 7 + 2);
});

test('a stream expires exactly if an event after its cursor was deleted, also beside gaps', async () => {
	await using notes = new TestedNotes();
	await notes.start({ eventRetentionMs: 1_000 });
	await notes.write([...'abc']);
	await notes.spread();
	notes.clock.advance(eventLimits.sweepIntervalMs);
	await notes.until(0, async () => (await notes.operate('events/log', { last: 2 })).length === 1);
	const after = async (position: number) =>
		first(notes, 1, { from: { token: await notes.tokenAt(position) } });
	assert.equal(await after(2_000_000), 'c');
	await assert.rejects(after(1_999_999), { code: 'FLOTILLA_POSITION_EXPIRED' });
});

test('a waiting stream ends with its signal, and with its process', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	const controller = new AbortController();
	const aborted = first(notes, 9, { from: 'start', signal: controller.signal });
	const stopped = first(notes, 9, { from: 'start' });
	await notes.write([]);
	controller.abort();
	assert.equal(await aborted, '');
	await notes.fleet.close();
	assert.equal(await stopped, '');
});

test('a key that is undefined by mistake does not open the events of all keys', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	await notes.write(['a']);
	await assert.rejects(
		first(notes, 1, { from: 'start', key: undefined as never }),
		/`key` is undefined/,
	);
});
