import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Transitions } from './transitions.ts';

test('a failure blocks a command at one stage, until time has passed', () => {
	const transitions = new Transitions();
	const untried = transitions.interestIn('ship id new');
	transitions.failed('ship id new', 1);
	assert.ok(transitions.isBlocked('ship id new'));
	assert.ok(transitions.interestIn('ship id new') < untried / 5);
	assert.equal(transitions.interestIn('ship id paid'), untried);
	transitions.forgive();
	assert.ok(!transitions.isBlocked('ship id new'));
});

test('a well-tested transition stays interesting while it leads to an untried one', () => {
	const transitions = new Transitions();
	for (let count = 0; count < 20; count++) {
		transitions.succeeded('place', ['pay id new']);
		transitions.succeeded('pay id new', ['ship id paid', 'pay id new']);
		transitions.succeeded('rename', []);
	}
	assert.ok(transitions.interestIn('place') > 5 * transitions.interestIn('rename'));
	transitions.failed('ship id paid', 10);
	assert.equal(transitions.interestIn('place'), transitions.interestIn('rename'));
});
