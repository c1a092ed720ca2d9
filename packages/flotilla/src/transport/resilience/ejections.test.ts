import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transportLimits } from '../limits.ts';
import { Ejections } from './ejections.ts';

const both = ['a', 'b'];

test('an ejected target gets one probe in each period, until it is restored', () => {
	const ejections = new Ejections();
	assert.deepEqual([ejections.eject('a', 0), ejections.eject('a', 0)], [true, false]);
	assert.deepEqual(ejections.candidates(both, transportLimits.ejectionMs - 1), ['b']);
	assert.deepEqual(ejections.candidates(both, transportLimits.ejectionMs), both);
	ejections.begin('a', transportLimits.ejectionMs);
	assert.deepEqual(ejections.candidates(both, transportLimits.ejectionMs), ['b']);
	assert.deepEqual([ejections.restore('a'), ejections.restore('a')], [true, false]);
	assert.deepEqual(ejections.candidates(both, transportLimits.ejectionMs), both);
});

test('if all targets are ejected, all are candidates', () => {
	const ejections = new Ejections();
	for (const target of both) ejections.eject(target, 0);
	assert.deepEqual(ejections.candidates(both, 0), both);
});

test('beyond the limit, the oldest ejection is forgotten', () => {
	const ejections = new Ejections();
	ejections.eject('a', 0);
	for (let count = 1; count < transportLimits.ejectedTargets; count++)
		ejections.eject(`${count}`, 0);
	assert.deepEqual(ejections.candidates(both, 0), ['b']);
	ejections.eject('one more', 0);
	assert.deepEqual(ejections.candidates(both, 0), both);
});
