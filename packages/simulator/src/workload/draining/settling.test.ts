import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DueWork } from './due-work.ts';
import { Settling } from './settling.ts';

/** Each letter is a job, which is running if it is a capital. */
function backlogOf(letters: string): readonly DueWork[] {
	return [...letters].map((letter) => {
		const id = letter.toLowerCase();
		return { id, text: id, size: 1, attempts: 0, isRunning: id !== letter };
	});
}

function verdictsOf(first: string, ...later: readonly string[]): string {
	const settling = new Settling(backlogOf(first), 0);
	return later.map((letters) => settling.check(backlogOf(letters), 0)).join(' ');
}

test('new work that comes and goes does not hide older work that is stuck', () => {
	assert.equal(verdictsOf('aB', 'aC', 'aD'), 'progressing stalled');
});

test('work that causes further work makes progress until that is stuck', () => {
	assert.equal(verdictsOf('ab', 'bcd', 'cd', 'd', 'd'), `${'progressing '.repeat(3)}stalled`);
});

test('older work may wait for one long attempt of newer work', () => {
	assert.equal(verdictsOf('ab', 'aC', 'aC'), 'progressing progressing');
});

test('a busy loop gets no further period', () => {
	assert.equal(new Settling(backlogOf('a'), 0).check(backlogOf('b'), 1e6), 'slow');
});
