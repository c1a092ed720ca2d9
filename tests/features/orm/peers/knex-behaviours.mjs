// Knex on the client for pg, as a subtest on a running bookshop.
import assert from 'node:assert/strict';
import { pgClient } from '@flotilla/orm/pg';
import createKnex from 'knex';

const knex = createKnex({ client: 'pg' });

export function behaviours(t, shop) {
	return t.test('Knex builds statements for the client of pg', () =>
		shop.tx(async (t) => {
			const authors = () => knex('authors').connection(pgClient(t));
			await authors().insert({ id: 'knex', name: 'Ada' });
			assert.equal(await authors().where({ id: 'knex' }).update({ name: 'Grace' }), 1);
			const twice = t.savepoint(() => authors().insert({ id: 'knex', name: 'Ada' }));
			await assert.rejects(twice, { code: '23505' });
			assert.deepEqual(await authors().where({ id: 'knex' }).first('name'), { name: 'Grace' });
		}),
	);
}
