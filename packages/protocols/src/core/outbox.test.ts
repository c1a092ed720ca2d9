import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Outbox } from './outbox.ts';

test('a message whose records are replaced waits for their replacement', () => {
	const outbox = new Outbox<string, string>();
	outbox.write('drained');
	outbox.drain(0);
	outbox.sendAfterSync('a', 'early');
	for (const record of 'xyz') outbox.write(record);
	outbox.sendAfterSync('a', 'late');
	outbox.startOver(['all']);
	const { records, startsOver, messages } = outbox.drain(0);
	assert.deepEqual(
		[records, startsOver, messages.map(({ after }) => after)],
		[['all'], true, [1, 2]],
	);
});
