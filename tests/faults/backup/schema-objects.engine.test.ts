import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { backUp, restore } from '@flotilla/server/backup';
import { app, contract, service } from 'flotilla';
import { migrateApp } from 'flotilla/internal/run';
import pg from 'pg';
import { administer, dropDatabases, openPlaces, skip, url } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());

/** Everything that acts on an insert, or reads more than its row: the migration, and what the app has done since. */
const objects: Readonly<Record<string, readonly [schema: string, writes: string]>> = {
	rules: [
		`create table ruled (id int); create table ruled_log (id int);
		create rule audit as on insert to ruled do also insert into ruled_log values (new.id);
		alter table ruled enable always rule audit;
		create rule never as on insert to ruled do instead nothing; alter table ruled disable rule never;
		create table inbox (id int); insert into inbox values (1);
		create rule divert as on insert to inbox do instead insert into ruled_log values (-new.id)`,
		'insert into ruled values (1); insert into inbox values (2)',
	],
	'checks across tables': [
		`create table periods (id int primary key, is_open boolean);
		create function is_open(period int) returns boolean language sql as 'select exists (select from periods where id = period and is_open)';
		create table entries (id int constraint open check (is_open(id)));
		comment on constraint open on entries is 'it''s open';
		create table entries_child (constraint open check (is_open(id))) inherits (entries);
		create table closed_entries (id int constraint closed check (is_open(id)))`,
		`insert into periods values (1, true), (2, true); insert into entries values (1); insert into entries_child values (1);
		insert into closed_entries values (2); update periods set is_open = false where id = 2`,
	],
	'a check of the time': [
		'create table offers (until timestamptz constraint future check (until >= now()))',
		'insert into offers values (now())',
	],
	domains: [
		`create domain period as int constraint known check (is_open(value)); create domain own_period as period;
		comment on constraint known on domain period is 'known';
		create domain positive as int check (value > 0); create domain small as int;
		create table bookings (id own_period, amounts positive[], size small);
		insert into periods values (3, true); insert into bookings (id, size) values (3, 100);
		alter domain small add constraint small check (value < 10) not valid`,
		`insert into bookings values (1, '{1}', 1)`,
	],
	partitions: [
		`create table parts (id int check (is_open(id)) references periods, n int) partition by list (id);
		create table parts_1 partition of parts default;
		create function bump() returns trigger language plpgsql as 'begin new.n = new.n + 1; return new; end';
		create trigger bump before insert on parts for each row execute function bump()`,
		'insert into parts values (1, 1)',
	],
	'deferred and exclusion constraints': [
		`create table stays (during int4range, n int unique deferrable initially deferred, exclude using gist (during with &&) deferrable initially deferred);
		create function refuse() returns trigger language plpgsql as 'begin raise exception ''no''; end';
		create trigger keep before truncate on stays execute function refuse()`,
		`insert into stays values ('[1,2)', 1), ('[2,3)', 2)`,
	],
	'row-level security': [
		`create table notes (tenant text, period int references periods); alter table notes enable row level security, force row level security;
		create policy own on notes using (tenant = current_setting('app.tenant', true));
		create materialized view visible_notes as select * from notes`,
		`set local app.tenant = 'a'; insert into notes values ('a', 1)`,
	],
	'materialized views': [
		`create table scores (n int); create view indirect as select 0::bigint as n;
		create materialized view outer_view as select n from indirect;
		create materialized view inner_view as select sum(n) as n from scores;
		create or replace view indirect as select n from inner_view;
		create table divisors (n int); create materialized view stale as select 1 / n as n from divisors`,
		'insert into scores values (7); refresh materialized view inner_view; refresh materialized view outer_view; insert into divisors values (0)',
	],
	'revoked privileges': [
		'create table ledger (bytes bytea); revoke update, delete, truncate on ledger from current_user',
		`insert into ledger values ('\\x00ff')`,
	],
	'a schema of a `do` block': [
		'do $$ begin create schema extra; end $$; create table extra.things (id int references periods)',
		'insert into extra.things values (1)',
	],
};

const migrations = Object.values(objects).map(([sql], at) => ({ name: `${1000 + at}`, sql }));
const books = app('books', [
	service(
		contract('books', { version: 1 }),
		{ migrations, database: { dialect: 'postgres' } },
		() => ({}),
	),
]);

/** The rows and definitions of the service. */
const state = `
	with own as (select * from pg_class where relnamespace in ('public'::regnamespace, 'extra'::regnamespace) and relkind in ('r', 'p', 'm'))
	select concat_ws(' ', relname, relforcerowsecurity, coalesce(relacl, acldefault('r', relowner)),
		case when relispopulated then query_to_xml('select * from ' || oid::regclass, true, false, '') end) as line from own
	union all select concat_ws(' ', conname, pg_get_constraintdef(oid), conislocal, obj_description(oid)) from pg_constraint
		where connamespace in ('public'::regnamespace, 'extra'::regnamespace)
	union all select concat_ws(' ', tgname, tgenabled) from pg_trigger where not tgisinternal and tgrelid in (select oid from own)
	union all select concat_ws(' ', rulename, ev_enabled) from pg_rewrite where ev_class in (select oid from own)`;

test('the owner of the tables restores a backup, whatever their schema has', { skip }, async () => {
	const role = `test_plain_${process.pid}`;
	await administer(`create role ${role} login`);
	places.defer(async () => {
		await dropDatabases(role);
		await administer(`drop role ${role}`);
	});
	const urlOf = (name: string, username = role) =>
		Object.assign(new URL(`/${role}_${name}`, url), { username }).href;
	const admin = new URL(url).username;
	const placeOf = (href: string) => ({
		...places.embedded(),
		databases: postgres({ url: href, layout: 'schema' }),
	});
	for (const name of ['source', 'target'])
		await administer(`create database ${role}_${name} owner ${role}`);
	await administer(`alter database ${role}_source set bytea_output = escape`);

	await migrateApp(books, placeOf(urlOf('source')));
	for (const [, writes] of Object.values(objects)) await query(urlOf('source'), writes);
	const file = places.newPath();
	await assert.rejects(
		backUp(books, file, placeOf(urlOf('source'))),
		/hide rows of 'notes'.*BYPASSRLS/,
	);
	await backUp(books, file, placeOf(urlOf('source', admin)));
	const linesOf = async (name: string) =>
		(await query(urlOf(name, admin), state)).map(({ line }) => String(line));
	const before = await linesOf('source');

	for (const overwrite of [false, true]) {
		const { warnings } = await restore(books, file, { ...placeOf(urlOf('target')), overwrite });
		const restored = await linesOf('target');
		const changed = restored.filter((line) => !before.includes(line));
		assert.equal(restored.length, before.length);
		assert.deepEqual(changed.map((line) => line.split(' ')[0]).toSorted(), [
			'closed',
			'future',
			'stale',
		]);
		assert.match(warnings.join(), /stale is not populated/);
		if (!overwrite)
			assert.match(warnings.join(), /closed of closed_entries is NOT VALID.*future of offers/);
	}
	await assert.rejects(query(urlOf('target'), 'insert into closed_entries values (2)'), {
		code: '23514',
	});
});

async function query(href: string, text: string): Promise<readonly Record<string, unknown>[]> {
	const client = new pg.Client(href);
	await client.connect();
	return (await client.query(text).finally(() => client.end())).rows;
}
