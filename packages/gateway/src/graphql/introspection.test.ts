import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { getIntrospectionQuery } from 'graphql';
import { z } from 'zod';
import { gateway } from '../gateway.ts';
import { ask } from './testing-graphql.ts';

const fields = { id: z.string().max(40), name: z.string().max(40), count: z.int() };
const input = z.object(fields);
const output = z.object({ ...fields, lines: z.array(z.object(fields)).max(10), note: z.string() });
const named = <T>(prefix: string, make: (name: string) => T): Record<string, T> =>
	Object.fromEntries(Array.from({ length: 15 }, (_, at) => [prefix + at, make(prefix + at)]));

test('tools can read the schema of 100 services with 30 operations each, but not many times over', async () => {
	const common = { input, output, auth: 'public', errors: { gone: input } } as const;
	const unused = (): never => assert.fail();
	const services = Array.from({ length: 100 }, (_, index) =>
		service(
			contract(`s${index}`, {
				version: 1,
				queries: named('get', (name) => ({ ...common, http: `GET /s${index}/${name}` as const })),
				commands: named('set', (name) => ({
					...common,
					idempotent: true as const,
					http: `POST /s${index}/${name}` as const,
				})),
			}),
			{},
			() => ({ queries: named('get', () => unused), commands: named('set', () => unused) }),
		),
	);
	await using data = await mkdtempDisposable(join(tmpdir(), 'introspection-'));
	const options = { dataDir: data.path, operations: false, logLevel: 'error' } as const;
	await using fleet = await run(app('wide', services), options);
	await using served = await gateway(fleet, { port: 0, host: '127.0.0.1', graphql: true });
	const client = { fetch: (path: string, init?: RequestInit) => fetch(served.url + path, init) };
	const query = getIntrospectionQuery({ inputValueDeprecation: true });
	for (let times = 0; times < 2; times++)
		assert.equal((await ask(client, query)).errors, undefined);
	const types = ['a', 'b', 'c'].map((name) => `${name}: __schema { types { ...FullType } }`);
	const { errors } = await ask(
		client,
		query.replace('__schema {', `${types.join(' ')} __schema {`),
	);
	assert.match(errors?.[0]?.extensions.code ?? '', /QUERY_TOO_LARGE|RATE_LIMITED/);
});
