import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entity } from '../entity.ts';
import { UniqueFields } from './unique-fields.ts';

const ada = { email: 'ada@example.com', teamId: 'team-1' };

/** Returns what is learned if a command accepts an input, and then rejects it twice. */
function afterClashes(known: readonly Entity[] = []): UniqueFields {
	const fields = new UniqueFields();
	fields.succeeded('hire', ada, known);
	fields.failed('hire', ada);
	assert.equal(fields.has('hire', 'email'), false);
	fields.failed('hire', ada);
	return fields;
}

test('a string that a command takes only once is unique, unless it is an id', () => {
	const fields = afterClashes();
	assert.equal(fields.has('hire', 'email'), true);
	assert.equal(fields.has('hire', 'teamId'), false);
	assert.equal(fields.has('invite', 'email'), false);
});

test('a second success shows that the rejections had another cause', () => {
	const fields = afterClashes();
	fields.succeeded('hire', ada, []);
	assert.equal(fields.has('hire', 'email'), false);
});

test('a command that uses up the value of an earlier call needs no new one', () => {
	const fields = new Map([['address', ada.email]]);
	const invitation = { origin: 'invite', topic: [], fields, principal: undefined };
	assert.equal(afterClashes([invitation]).has('hire', 'email'), false);
});
