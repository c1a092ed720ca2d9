import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declaredSteps } from './declared-steps.ts';

test('finds steps with literal names, and which of them have a compensation', () => {
	const source = `async (s) => {
		await s.step('upload-s3', () => put('https://files'), { compensateWith: ({ b }) => b.free() });
		await s.tx("note", write); // Later: s.step('mail', send, { compensate: recall })
		await s.step('seat ' + number, take, { compensate: release });
		await s.tx(
			'charge', charge, { compensate });
	}`;
	assert.deepEqual(declaredSteps(source), [
		{ name: 'upload-s3', isCompensable: true },
		{ name: 'note', isCompensable: false },
		{ name: 'charge', isCompensable: true },
	]);
});
