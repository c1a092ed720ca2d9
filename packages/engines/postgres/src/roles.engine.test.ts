import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import type { Database } from 'flotilla/engine';
import connect from 'postgres';
import { type PostgresLayout, postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;

if (server === undefined) {
	test('a role for each service', { skip: 'FLOTILLA_POSTGRES_URL is not set' }, () => {});
} else {
	for (const layout of ['database', 'schema'] as const) {
		describe(`a role for each service, with a ${layout} each`, () => ownRoles(server, layout));
	}
}

/** An administrator makes the roles and what they own. The roles may create nothing else. */
function ownRoles(url: string, layout: PostgresLayout): void {
	const admin = connect(url, { max: 1, onnotice: () => {} });
	const prefix = `roles_${randomUUID().slice(0, 8)}_`;
	const services = ['orders', 'payments'];
	const urlOf = (role: string): string => {
		const own = new URL(url);
		own.username = `${prefix}${role}`;
		return own.href;
	};
	const opened = new Map<string, Database>();

	before(async () => {
		for (const service of services) {
			const name = `${prefix}${service}`;
			await admin.unsafe(`create role ${name} login`);
			await admin.unsafe(
				layout === 'schema'
					? `create schema ${name} authorization ${name}`
					: `create database ${name} owner ${name} template template0 encoding 'UTF8' locale 'C'`,
			);
			const database = await postgres({ url: urlOf, layout, prefix }).open(service, {
				directory: '',
			});
			opened.set(service, database);
			await database.exclusive((t) =>
				t.script(
					'create table notes (text text not null); insert into notes values (current_user)',
				),
			);
		}
	});

	after(async () => {
		for (const database of opened.values()) await database.close();
		for (const service of services) {
			const name = `${prefix}${service}`;
			await admin.unsafe(
				layout === 'schema'
					? `drop schema if exists ${name} cascade`
					: `drop database if exists ${name} with (force)`,
			);
			await admin.unsafe(`drop role if exists ${name}`);
		}
		await admin.end();
	});

	const read = (database: Database | undefined, table: string): Promise<unknown> =>
		database?.snapshot(async (t) => {
			const { rows } = await t.query({ strings: [`select text from ${table}`], values: [] });
			return rows[0]?.text;
		}) ?? Promise.reject(new Error('The database is not open.'));

	test('each service reads its own tables', async () => {
		for (const service of services) {
			assert.equal(await read(opened.get(service), 'notes'), `${prefix}${service}`);
		}
	});

	test('the server denies a service access to the table of another', async () => {
		const rejection = { code: 'FLOTILLA_DATABASE_STATEMENT', message: /permission denied/ };
		if (layout === 'schema') {
			await assert.rejects(read(opened.get('orders'), `${prefix}payments.notes`), rejection);
			return;
		}
		// No statement reaches another database, so the service connects to it.
		const elsewhere = postgres({ url: urlOf('orders'), layout, prefix });
		const payments = await elsewhere.open('payments', { directory: '' });
		await assert.rejects(read(payments, 'notes'), rejection);
		await payments.close();
	});

	test('a service without a URL is named', async () => {
		const databases = postgres({ url: () => '', layout, prefix });
		await assert.rejects(databases.open('orders', { directory: '' }), {
			code: 'FLOTILLA_CONFIGURATION',
			message: /orders/,
		});
	});
}
