// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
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

test('finds a step whose type argument has been stripped, or whose name is in backticks', () => {
	const source =
		"s.step('first', a); s.step        ('rare', b, { compensate() {} }); s?.tx(`last`, c)";
	assert.deepEqual(declaredSteps(source), [
		{ name: 'first', isCompensable: false },
		{ name: 'rare', isCompensable: true },
		{ name: 'last', isCompensable: false },
	]);
});

test('only an option of the step itself is its compensation', () => {
	for (const source of [
		"s.step('a', () => ({ n, compensate: false }))",
		"s.step('a', run); const undo = { compensate };",
		"s.step('a', run, { output: z.object({ compensate }), retry: { a: 1, compensate: 2 } })",
		"s.step('a', () => `${b}, { compensate }`, { timeoutMs: f(1, compensate, 2) })",
	]) {
		assert.deepEqual(declaredSteps(source), [{ name: 'a', isCompensable: false }], source);
	}
});

test('leaves out what only a run can name, and calls in strings', () => {
	const source = String.raw`s.step('pr\u00fcfen', a); log("s.step('b', c)");`;
	assert.deepEqual(declaredSteps(source), []);
});

test('finds a compensation in options that are computed', () => {
	for (const options of [
		'withRetry({ compensate })',
		'isPaid ? {} : { compensate }',
		'{ ...(isPaid && { async compensate() {} }) }',
	]) {
		assert.equal(declaredSteps(`s.step('a', run, ${options})`)[0]?.isCompensable, true, options);
	}
});
