// An integer beyond 53 bits arrives exactly or not at all, on each way into a service.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { externalApi } from '@flotilla/gateway/external';
import * as fc from 'fast-check';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { readInput } from '../../../packages/cli/src/call/call.ts';
import { fromCloudEvent } from '../../../packages/flotilla/src/features/connectors/cloud-event.ts';
import { httpServer } from '../import/testing-peers.ts';
import { openApp } from './testing-library.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const open = { auth: 'public', output: z.string(), idempotent: true } as const;
const input = z.object({
	id: z.number().optional(),
	coerced: z.coerce.number().optional(),
	list: z.array(z.number()).optional(),
	any: z.json().optional(),
});
const Ids = contract('ids', {
	version: 1,
	commands: {
		path: { ...open, input, http: 'POST /path/{id}' },
		query: { ...open, input, http: { route: 'POST /query', query: ['id', 'coerced', 'list'] } },
		header: { ...open, input, http: { route: 'POST /header', headers: { id: 'X-Id' } } },
		body: { ...open, input, http: { route: 'POST /body', form: true } },
		ask: { ...open, http: 'POST /ask' },
	},
});
const Lenient = contract('lenient', {
	version: 1,
	http: { unknownFields: 'ignore' },
	queries: { ping: { auth: 'public', output: z.string() } },
	commands: { take: { ...open, input, http: 'POST /lenient' } },
});
const Other = contract('other', {
	version: 1,
	queries: { get: { auth: 'public', output: input, errors: { gone: input }, http: 'GET /' } },
});
let response = { status: 200, body: '' };
const other = opened.use(
	await httpServer((one) => one.writeHead(response.status).end(response.body)),
);
const echo = (given: unknown): string => JSON.stringify(given);
const services = [
	service(Ids, { needs: { other: Other } }, ({ call }) => ({
		commands: {
			...{ path: echo, query: echo, header: echo, body: echo },
			ask: () => call.other.get().then(echo, (error) => echo(error.data ?? error.code)),
		},
	})),
	service(Lenient, () => ({ queries: { ping: echo }, commands: { take: echo } })),
	externalApi(Other, { url: other.url }),
];
const { send } = opened.use(await openApp(app('ids', services), { graphql: true, grpc: true }));
const json = (text: string): Blob => new Blob([text], { type: 'application/json' });
const graphql = (query: string, variables = '{}') =>
	send('POST /graphql', json(`{"query":"${query}","variables":${variables}}`));
const asking = (status: number, body: string) => {
	response = { status, body };
	return send('POST /v1/ask');
};

const ways: Readonly<Record<string, (number: string) => Promise<{ readonly text: string }>>> = {
	'a path': (number) => send(`POST /v1/path/${number}`),
	'a query': (number) => send(`POST /v1/query?id=${number}`),
	'a coerced parameter': (number) => send(`POST /v1/query?coerced=${number}`),
	'a list in a query': (number) => send(`POST /v1/query?list=1&list=${number}`),
	'a header': (number) => send('POST /v1/header', undefined, { 'x-id': number }),
	'a form': (number) => send('POST /v1/body', new URLSearchParams({ id: number })),
	'a body': (number) => send('POST /v1/body', json(`{"id":${number}}`)),
	'any JSON': (number) => send('POST /v1/body', json(`{"any":{"a":[${number}]}}`)),
	'a lenient body': (number) => send('POST /v1/lenient', json(`{"any":[${number}]}`)),
	'a GraphQL literal': (number) => graphql(`mutation { idsBody(id: ${number}) }`),
	'a GraphQL literal of JSON': (number) => graphql(`mutation { idsBody(any: {a: [${number}]}) }`),
	'a GraphQL default': (number) => graphql(`mutation($a: Float = ${number}) { idsBody(id: $a) }`),
	'a GraphQL variable': (number) =>
		graphql('mutation($a: Float) { idsBody(id: $a) }', `{"a":${number}}`),
	'the JSON of Connect': (number) => send('POST /ids.v1.Ids/Body', json(`{"id":${number}}`)),
	'an external response': (number) => asking(200, `{"any":${number}}`),
	'an external error': (number) => asking(410, `{"any":${number}}`),
	'a broker message': async (number) => {
		const body = Buffer.from(
			`{"specversion":"1.0","type":"a","source":"b","id":"c","data":[${number}]}`,
		);
		return { text: echo(fromCloudEvent({ headers: {}, body } as never).data) };
	},
	'the command line': async (number) => ({
		text: await readInput(`{"id":${number}}`).then(echo, String),
	}),
};

const rounded = fc
	.oneof(
		fc.bigInt(-(2n ** 63n), 2n ** 64n),
		fc.bigInt(2n ** 53n, 2n ** 54n),
		fc.bigInt(0n, 2n ** 128n),
	)
	.filter((one) => String(Number(one)) !== String(one) && one !== 0n);

for (const [name, way] of Object.entries(ways)) {
	test(`${name} carries the largest safe integer, and rounds no larger one`, async () => {
		assert.match((await way('9007199254740991')).text, /9007199254740991/);
		assert.match((await way('0.1000000000000000055')).text, /0\.1\b/);
		for (const integer of [
			2n ** 53n + 1n,
			...(await fc.sample(rounded, { seed: 1, numRuns: 6 })),
		]) {
			for (const number of integer < 2n ** 64n
				? [`${integer}`, `${integer}.0`, `${integer}e0`]
				: [`${integer}`]) {
				const { text } = await way(number);
				assert.ok(!text.includes(String(Number(integer))), `${number} arrives as ${text}`);
				assert.doesNotMatch(text, /FLOTILLA_INTERNAL/);
			}
		}
	});
}

test('a large integer in a field that the contract ignores does no harm', async () => {
	const { text } = await send('POST /v1/lenient', json('{"id":1,"other":9007199254740993}'));
	assert.equal(JSON.parse(text), '{"id":1}');
});

test('an id in a URL is rejected even if its rounded value prints the same', async () => {
	assert.equal((await send('POST /v1/path/1541815603606036500')).status, 400);
});

test('a JSON body may begin with a byte order mark', async () => {
	assert.equal(JSON.parse((await send('POST /v1/body', json('\ufeff{"id":1}'))).text), '{"id":1}');
});
