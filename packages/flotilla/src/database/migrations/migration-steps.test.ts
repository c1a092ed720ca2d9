import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Database } from '../../host/database.ts';
import { examine, isCompatibleStep, type Step } from './migration-steps.ts';

const database = { name: 'orders' } as Database;
const step: Step = {
	owner: 'service',
	name: '0001',
	sql: 'create table app.a (n integer); insert into a values (1); create index i on a (n)',
	checksum: '',
	formerChecksums: [],
	dialect: 'postgres',
	portable: false,
	compatible: undefined,
	transaction: true,
	schema: 'app',
};

test('SQL that has passed is checked again when its migration says something else', () => {
	examine(database, step);
	for (const change of [
		{ portable: true },
		{ transaction: false },
		{ compatible: true, schema: 'other' },
		{ sql: 'commit' },
	]) {
		assert.throws(() => examine(database, { ...step, ...change }), /'0001' of 'orders'/);
		assert.throws(() => examine(database, { ...step, ...change, name: '0002' }), /'0002'/);
	}
});

test('the compatibility of a migration depends on its schema and its declaration', () => {
	assert.equal(isCompatibleStep(step), true);
	assert.equal(isCompatibleStep({ ...step, schema: 'other' }), false);
	assert.equal(isCompatibleStep({ ...step, compatible: false }), false);
});
