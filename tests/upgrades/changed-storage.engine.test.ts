import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { type PostgresOptions, postgres } from '@flotilla/postgres';
import { runAsAdministrator } from '../../packages/engines/postgres/src/testing-server.ts';
import {
	checkPair,
	old,
	type Pair,
	type Project,
	removing,
	type StartOptions,
	start,
	steps,
} from './testing-starts.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const administer = (statement: string) => runAsAdministrator(url, statement);

/** @param prefix Begins the name of each schema and database of the pair. */
function pairsOf(prefix: string): Readonly<Record<string, Pair>> {
	const services = ['notes'];
	const databasesOf = (options: Partial<PostgresOptions> = {}) =>
		postgres({ url, layout: 'schema', prefix, ...options });
	const on = (options?: Partial<PostgresOptions>, place?: StartOptions) =>
		start({ services, databases: databasesOf(options), ...place });
	const urlWith = (parts: Partial<URL>): string => Object.assign(new URL(url), parts).href;
	const sql = (statement: string) => () => administer(statement);
	const [server, sqlite] = [on(), start({ services })];
	const group = (project: Project) => project.startGroup({ services });
	const forget = removing('desk/notes.storage.json');
	const password = new URL(url).password || 'not-to-be-recorded';
	const hasNoPassword = (project: Project) =>
		assert.doesNotMatch(JSON.stringify(project.content()), new RegExp(`:${password}@`));
	return {
		'one process, then several': {
			first: server,
			second: on({}, { process: 'notes-1', serve: services }),
		},
		'other credentials and hosts': {
			first: steps(on({ url: urlWith({ password }) }), hasNoPassword),
			second: on({ url: url.replace(/@([^/]+)/, '@127.0.0.1:1,$1') }),
		},
		'the same data under another name': {
			first: steps(server, sql(`alter schema ${prefix}notes rename to ${prefix}new_notes`)),
			second: on({ prefix: `${prefix}new_` }),
		},
		'a URL that replaces the search path': {
			first: server,
			second: on({ url: urlWith({ search: 'search_path=public' }) }),
			rejection: /its connections have search_path = public/,
		},
		'a URL that replaces the isolation level': {
			first: server,
			second: on({ url: urlWith({ search: 'default_transaction_isolation=read committed' }) }),
			rejection: /its connections have default_transaction_isolation = read committed/,
		},
		'an old directory': { first: steps(server, old), second: server },
		'a new directory': {
			first: steps(server, (project) => project.remove('desk/{*.json,lock}')),
			second: server,
		},
		'SQLite, then PostgreSQL': {
			first: sqlite,
			second: server,
			rejection:
				/desk\/notes\.sqlite, but this start would use the schema \w+_notes of the PostgreSQL/,
			remedy: [removing('desk/notes.{sqlite,storage.json}'), 1],
		},
		'old SQLite, then PostgreSQL': {
			first: steps(sqlite, old),
			second: server,
			rejection: /desk\/notes\.sqlite, but/,
		},
		'PostgreSQL, then SQLite': {
			first: server,
			second: sqlite,
			rejection: /is in the schema \w+_notes .*desk\/notes\.sqlite/,
			remedy: [forget, 1],
		},
		'processes on PostgreSQL, then SQLite': {
			first: on({}, { process: 'notes-2', serve: services }),
			second: sqlite,
			rejection: /is in the schema/,
		},
		'old PostgreSQL, then SQLite': {
			first: steps(server, old),
			second: sqlite,
			rejection: /probably on a database server/,
			remedy: [removing('desk/flotilla.json'), 1],
		},
		'PostgreSQL, then members': {
			first: server,
			second: group,
			rejection: /is in the schema.*replicated databases/,
		},
		'members, then PostgreSQL': {
			first: group,
			second: server,
			rejection: /belongs to a member.*the schema/,
		},
		'another prefix': {
			first: server,
			second: on({ prefix: `${prefix}b_` }),
			rejection: /_b_notes .*missing or empty/,
			remedy: [forget, 1],
		},
		'a prefix with other data': {
			first: steps(server, on({ prefix: `${prefix}b_` }, { directory: '../other' })),
			second: on({ prefix: `${prefix}b_` }),
			rejection: /holds other data/,
		},
		'another database': {
			first: steps(server, sql(`create database ${prefix}other`)),
			second: on({ url: urlWith({ pathname: `/${prefix}other` }) }),
			rejection: /database \w+_other at .*missing or empty/,
		},
		'a dropped schema': {
			first: steps(server, sql(`drop schema ${prefix}notes cascade`)),
			second: server,
			rejection: /missing or empty/,
			remedy: [forget, 1],
		},
		'a renamed service': {
			first: server,
			second: on({}, { services: ['memos'] }),
			rejection: /no service 'notes'.*'memos' would start empty/,
		},
		'another layout': {
			first: server,
			second: on({ layout: 'database' }),
			rejection: /is in the schema.*missing or empty/,
		},
		'schemas, then databases in a new pod': {
			first: steps(server, removing('desk')),
			second: on({ layout: 'database' }),
			rejection: /is in the schema.*previous layout/,
		},
		'databases, then schemas in a new pod': {
			first: steps(on({ layout: 'database' }), removing('desk')),
			second: server,
			rejection: /is in the PostgreSQL database \w+_notes.*previous layout/,
		},
	};
}

const namesOf = async (prefix: string) => [
	...(await administer(`select 'schema ' || nspname || ' cascade' as name from pg_namespace where starts_with(nspname, '${prefix}')
		union all select 'database ' || datname from pg_database where starts_with(datname, '${prefix}') order by 1`)),
];

for (const name of skip ? ['PostgreSQL'] : Object.keys(pairsOf(''))) {
	test(`${name}: the second start serves the same data or is rejected`, { skip }, async (t) => {
		const prefix = `starts_${randomUUID().slice(0, 8)}_`;
		t.after(async () => {
			for (const { name } of await namesOf(prefix)) await administer(`drop ${name}`);
		});
		const pair = pairsOf(prefix)[name] as Pair;
		const second = async (project: Project): Promise<unknown> => {
			const before = await namesOf(prefix);
			return pair.second(project).catch(async (error: unknown) => {
				assert.deepEqual(
					await namesOf(prefix),
					before,
					'a rejected start creates nothing on the server',
				);
				throw error;
			});
		};
		await checkPair({ ...pair, second });
	});
}
