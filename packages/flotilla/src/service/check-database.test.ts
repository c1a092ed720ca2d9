import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from '../contract/contract.ts';
import { service } from './service.ts';

const Notes = contract('notes', { version: 1 });

const mistakes: readonly (readonly [database: unknown, message: RegExp])[] = [
	['postgres', /must be an object/],
	[{ dialekt: 'postgres' }, /no option 'dialekt'. The nearest is 'dialect'/],
	[{ dialect: 'postgresql' }, /has the dialect 'postgresql'/],
	[{ schema: 'notes' }, /'schema', which needs `dialect: 'postgres'`/],
	[{ dialect: 'sqlite', extensions: [] }, /'extensions', which needs/],
	[{ dialect: 'postgres', schema: 'a"; drop' }, /Use up to 63 letters/],
	[{ dialect: 'postgres', schema: 'a'.repeat(64) }, /Use up to 63 letters/],
	[{ dialect: 'postgres', schema: 'flotilla' }, /reserved/],
	[{ dialect: 'postgres', schema: 'pg_temp' }, /reserved/],
	[{ dialect: 'postgres', extensions: 'pg_trgm' }, /a list of names/],
	[{ dialect: 'postgres', extensions: ['../index'] }, /a list of names/],
	[{ managedElsewhere: true }, /'managedElsewhere', which needs/],
	[{ dialect: 'postgres', managedElsewhere: 'yes' }, /true or false/],
	[{ dialect: 'postgres', managedElsewhere: true, baseline: '1' }, /Remove one/],
	[{ baseline: '1' }, /no migration has that name/],
];

for (const [database, message] of mistakes) {
	test(`a service with the database ${JSON.stringify(database)} is rejected`, () => {
		assert.throws(
			() => service(Notes, { migrations: [], database: database as never }, () => ({})),
			{
				code: 'FLOTILLA_SERVICE_INVALID',
				message,
			},
		);
	});
}

test('a dialect without migrations is rejected', () => {
	assert.throws(() => service(Notes, { database: { dialect: 'postgres' } }, () => ({})), {
		message: /Add `migrations: \[\]`/,
	});
});
