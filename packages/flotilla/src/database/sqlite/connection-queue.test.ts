import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchQueue, ConnectionQueue } from './connection-queue.ts';

test('a single caller starts in the next turn', async () => {
	assert.deepEqual(await batchesOf(['a', 'b', 'c']), ['1: a', '2: b', '3: c']);
});

test('a batch waits while each turn adds to it', async () => {
	assert.deepEqual(await batchesOf(['ab', 'c']), ['3: abc']);
	assert.deepEqual(await batchesOf(['ab', '', 'c']), ['2: ab', '4: c']);
});

test('a steady stream of jobs delays a batch by two turns at most', async () => {
	assert.deepEqual(await batchesOf(['ab', 'c', 'd', 'e', 'f', 'g']), ['3: abcd', '6: efg']);
});

test('when the other callers have left, the last one waits only once', async () => {
	assert.deepEqual(await batchesOf(['ab', '', 'c', '', 'd']), ['2: ab', '4: c', '5: d']);
});

test('a full batch does not wait', async () => {
	assert.deepEqual(await batchesOf(['abcde']), ['1: abcde']);
});

test('a batch does not delay another task, and stays before it', async () => {
	assert.deepEqual(await batchesOf(['ab', 'c!']), ['2: abc', '3: task']);
	assert.deepEqual(await batchesOf(['ab', '!c', 'd']), ['2: abc', '3: task', '5: d']);
});

/**
 * Returns the batches, of at most five jobs, with the turns in which they ran.
 *
 * @param arrivals What arrives before each turn: a letter is a job, and `!` is another task of the connection.
 */
async function batchesOf(arrivals: readonly string[]): Promise<readonly string[]> {
	const log: string[] = [];
	const deferred: (() => void)[] = [];
	let turn = 0;
	const note = async (text: string): Promise<void> => void log.push(`${turn}: ${text}`);
	const turns = new ConnectionQueue(
		{ defer: (callback) => void deferred.push(callback) },
		() => {},
	);
	const batches = new BatchQueue<string>(turns, { sizeMax: 5, run: (jobs) => note(jobs.join('')) });
	while (turn < arrivals.length || deferred.length > 0) {
		for (const one of arrivals[turn++] ?? '') {
			if (one === '!') turns.take(() => note('task'));
			else batches.add(one);
		}
		for (const callback of deferred.splice(0)) callback();
		await new Promise(setImmediate);
	}
	return log;
}
