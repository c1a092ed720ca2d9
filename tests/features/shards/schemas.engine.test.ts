// Schemas as teams have them. Each either keeps its meaning on several shards, or is rejected with its reason.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';
import { runAsAdministrator } from '../../../packages/engines/postgres/src/testing-server.ts';
import { callerOf } from './testing-bank.ts';
import { Shards, withoutPostgres as skip } from './testing-shards.ts';
import { runAs, Things, things, thingsService } from './testing-things.ts';

const rejected = (message: RegExp) => ({ code: 'FLOTILLA_MOVE_REJECTED', message });
const notes = 'create table notes (tenant text not null, id serial, primary key (tenant, id))';
const touch = `
	create function touch() returns trigger language plpgsql as $$ begin return new; end $$;
	create trigger touch before insert on notes for each row execute function touch()`;

function isCausedBy(pattern: RegExp) {
	return (error: Error | undefined): boolean =>
		error !== undefined &&
		(pattern.test(error.message) || isCausedBy(pattern)(error.cause as Error));
}

test('the table of tenants moves with them, and their ids have one spelling', {
	skip,
}, async () => {
	await using shards = new Shards(2);
	const tables = things(
		`create table orgs (id uuid primary key);
		create table notes (org uuid not null references orgs, id serial, primary key (org, id)); ${touch}`,
		{ column: 'org', columns: { orgs: 'id' } },
	);
	const [fleet] = await shards.startAll(tables);
	const id = 'bbbbbbbb-0000-4000-8000-000000000002';
	await shards.move(tables, id, 1);
	await runAs(fleet, id, `insert into orgs values ('${id}'); insert into notes values ('${id}')`);
	const upper = id.toUpperCase();
	await assert.rejects(runAs(fleet, upper, 'select 1'), isCausedBy(/as notes.org prints it/));
	await assert.rejects(
		shards.move(tables, upper, 2).then(() => shards.move(tables, upper, 1)),
		rejected(/prints it/),
	);
	await shards.move(tables, id, 2);
	const joined = 'select from @.notes join @.orgs on orgs.id = org';
	assert.equal((await shards.query('things', 2, joined)).length, 1);
	await assert.rejects(
		shards.query('things', 1, `insert into @.orgs values ('${id}')`),
		/does not serve/,
	);
});

test('a tenant neither writes an unsharded table, nor loses a row of one', { skip }, async () => {
	await using shards = new Shards(2);
	const tables = things(
		`create table plans (name text primary key);
		create table notes (tenant text primary key, plan text references plans); ${touch}`,
		{ unsharded: ['plans'] },
	);
	const [fleet] = await shards.startAll(tables);
	await shards.move(tables, 'acme', 1);
	await assert.rejects(runAs(fleet, 'acme', "insert into plans values ('pro')"), {
		code: 'FLOTILLA_HANDLER_FAILED',
	});
	await shards.query('things', 1, "insert into @.plans values ('pro')");
	await runAs(fleet, 'acme', "insert into notes values ('acme', 'pro')");
	await assert.rejects(shards.move(tables, 'acme', 2), rejected(/notes refers to a row of plans/));
	await shards.query('things', 2, "insert into @.plans values ('pro')");
	await shards.move(tables, 'acme', 2);
});

test('a move names each object that would change or corrupt its copy', { skip }, async () => {
	await using shards = new Shards(2);
	const tables = things(
		`${notes}; ${touch}; create trigger other before delete on notes for each row execute function touch()`,
		{ uniquePerShard: ['notes'] },
	);
	await shards.startAll(tables);
	await shards.move(tables, 'acme', 1);
	const cases = [
		[
			'alter table @.notes enable always trigger touch',
			'alter table @.notes enable trigger touch',
			/touch on notes/,
		],
		[
			'alter table @.notes enable replica trigger touch',
			'alter table @.notes enable trigger touch',
			/touch on notes/,
		],
		[
			'alter sequence @.notes_id_seq cache 20',
			'alter sequence @.notes_id_seq cache 1',
			/notes_id_seq/,
		],
		[
			'alter table @.notes add constraint late unique (id) deferrable',
			'alter table @.notes drop constraint late',
			/key late/,
		],
		[
			'alter table @.notes add column file oid',
			'alter table @.notes drop column file',
			/large object/,
		],
	] as const;
	for (const [change, undo, reason] of cases) {
		await shards.query('things', 2, change);
		await assert.rejects(shards.move(tables, 'acme', 2), rejected(reason));
		await shards.query('things', 2, undo);
	}
	await shards.move(tables, 'acme', 2);
});

test('a tenant column is rejected if its type equates different names', { skip }, async () => {
	await using shards = new Shards(1);
	const tables = things(
		'create table a (tenant numeric not null); create table b (tenant char(9) not null)',
	);
	await assert.rejects(
		shards.start(tables),
		isCausedBy(/a\.tenant has the type numeric.*b\.tenant/s),
	);
});

test('a version that has run starts again beside tables that it does not know', {
	skip,
}, async () => {
	await using shards = new Shards(1);
	const older = things(notes);
	const added =
		'create table currencies (code text primary key); create table rates (tenant text not null)';
	const newer = things([notes, added], { unsharded: ['currencies', 'rates'] });
	for (const version of [older, newer, older]) await (await shards.start(version)).close();
	await shards.query('things', 1, 'create table @.notes_backup as select * from @.notes');
	const fleet = await shards.start(newer);
	await assert.rejects(runAs(fleet, 'acme', "insert into rates values ('acme')"), {
		code: 'FLOTILLA_HANDLER_FAILED',
	});
	await assert.rejects(
		shards.start(things([notes, added])),
		isCausedBy(/currencies has no column/),
	);
});

test('other roles write as before, and no policy hides a tenant from the map', {
	skip,
}, async (t) => {
	await using shards = new Shards(2);
	const { urls, prefix } = shards.places;
	const [url, role] = [urls[0] as string, `${prefix}role`];
	await runAsAdministrator(url, `create role ${role} login password 'secret'`);
	t.after(() => runAsAdministrator(url, `drop owned by ${role}; drop role ${role}`));
	const tables = things(`${notes}; alter table notes enable row level security;
		create policy own on notes using (tenant = current_setting('app.tenant', true))`);
	const first = await shards.start(tables);
	const schema = `${prefix}1_things`;
	await shards.query(
		'things',
		1,
		`grant usage on schema ${schema} to ${role};
		grant all on @.notes, @.notes_id_seq to ${role}`,
	);
	await shards.query(
		'things',
		1,
		`begin; set local role ${role}; set local app.tenant = 'old';
		insert into @.notes values ('old'); commit`,
	);
	await first.close();

	for (const one of [schema, `${prefix}1_flotilla_registry`])
		await runAsAdministrator(
			url,
			`grant all on schema ${one} to ${role}; grant all on all tables in schema ${one} to ${role};
			grant all on all sequences in schema ${one} to ${role}`,
		);
	const asRole = Object.assign(new URL(url), { username: role, password: 'secret' }).href;
	const home = await shards.start(tables, { databases: shards.engineOf(1, asRole) });
	const second = await shards.start(tables, { shard: 2, logLevel: 'error' });
	await assert.rejects(second.ready(), isCausedBy(/notes.*BYPASSRLS/s));
	await Promise.all([home.close(), second.close()]);
	await shards.startAll(tables);
	assert.equal(await shards.shardOf('things', 'old'), 1);
});

test('a new service has its tenants where the others have them', { skip }, async () => {
	await using shards = new Shards(2);
	const reserved = { shards: { 2: { databases: shards.engineOf(2), reserved: true } } };
	const one = things(notes);
	const fleets = await shards.startAll(one, reserved);
	await shards.move(one, 'eu', 2);
	await Promise.all(fleets.map((fleet) => fleet.close()));
	const Later = contract('later', { version: 1, commands: { run: { auth: 'user' } } });
	const later = service(Later, { migrations: [], sharded: byTenant() }, ({ tx }) => ({
		commands: { run: () => tx(() => {}) },
	}));
	const [fleet] = await shards.startAll(app('things', [thingsService(notes), later]), reserved);
	await fleet?.client(Later, callerOf('eu')).run();
	assert.equal(await shards.shardOf('later', 'eu'), 2);
});

test('a move copies no event that nobody waits for', { skip }, async () => {
	await using shards = new Shards(2);
	const Pings = contract('pings', {
		version: 1,
		commands: { ping: { auth: 'user' } },
		events: { pinged: { data: z.object({ id: z.string() }), key: 'id' } },
	});
	const options = { migrations: [], needs: { self: Pings, things: Things }, sharded: byTenant() };
	const pings = service(Pings, options, ({ tx }) => ({
		commands: { ping: () => tx((t) => void t.emit.pinged({ id: 'one' })) },
	}));
	const both = app('things', [thingsService(notes), pings]);
	const [fleet] = await shards.startAll(both);
	await shards.move(both, 'acme', 1);
	await fleet?.client(Pings, callerOf('acme')).ping();
	await shards.move(both, 'acme', 2);
	assert.equal(
		(await shards.query('pings', 2, "select from @.flotilla_log where event like '%pinged'"))
			.length,
		0,
	);
});
