// A handler gets what its caller sent: no default in a PATCH, no field lost in a union, no call on another route.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proxy, route } from '@flotilla/gateway';
import { externalApi } from '@flotilla/gateway/external';
import * as fc from 'fast-check';
import {
	app,
	type CommandDefinition,
	type Contract,
	contract,
	type Service,
	service,
} from 'flotilla';
import { httpClient } from 'flotilla/client';
import { z } from 'zod';
import { httpServer } from '../import/testing-peers.ts';
import { openApp } from './testing-library.ts';

const open = { auth: 'public', idempotent: true } as const;

/** A service whose handlers record their names and inputs, and return the input. */
function recording(served: Contract, calls: unknown[] = []): Service {
	const handlers = (kind: string) =>
		Object.fromEntries(
			[...served.operations.values()]
				.filter((one) => one.kind === kind)
				.map(({ name }) => [
					name,
					(input: unknown) => (calls.push([name, input]) ? input : undefined),
				]),
		);
	return service(served, () => ({ queries: handlers('query'), commands: handlers('command') }));
}

function withCommand(name: string, definition: CommandDefinition): Contract {
	return contract(name, { version: 1, commands: { [name]: { ...open, ...definition } } });
}

async function start(contracts: readonly Contract[], options = {}): Promise<void> {
	await using _ = await openApp(
		app(
			'test',
			contracts.map((one) => recording(one)),
		),
		options,
	);
}

test('a PATCH with a default anywhere in its body is rejected, to serve and to call', async () => {
	const status = z.string().default('active');
	const optional = z.string().optional();
	const filling = optional.transform((value) => value ?? 'active');
	const inputs = [
		z.object({ status }).partial(),
		z.object({ a: z.object({ b: z.array(z.object({ status })) }).optional() }),
		z.object({
			a: z.record(
				z.string(),
				z.lazy(() => z.object({ status })),
			),
		}),
		z.object({ a: z.string().transform(Number).default(1) }),
		z.object({ a: z.string().prefault('') }),
		z.object({ a: z.string().catch('') }),
		z.object({ a: z.preprocess((value) => value, z.object({ status })) }),
		z.object({ a: filling }),
		z.object({ id: z.int(), a: z.array(z.object({ id: z.int(), b: filling })) }),
		z.object({ a: z.preprocess((value) => value ?? 'active', z.string()) }),
		z.object({ a: optional.transform(async (value) => value ?? 'active') }),
		z.union([z.strictObject({ a: z.int() }), z.strictObject({ status })]),
		z.object({ a: z.int() }).and(z.object({ status })),
	];
	const rejection = { code: 'FLOTILLA_CONTRACT_INVALID', message: /PATCH would overwrite/ };
	for (const input of inputs)
		await assert.rejects(start([withCommand('edit', { input, http: 'PATCH /a' })]), rejection);
	const Other = withCommand('edit', { input: z.object({ status }), http: 'PATCH /a' });
	assert.throws(() => externalApi(Other), rejection);
	await start([
		withCommand('edit', {
			input: z.object({ status }),
			http: { route: 'PATCH /a', query: ['status'] },
		}),
		withCommand('put', { input: z.object({ status }), http: 'PUT /a' }),
	]);
});

test('a PATCH may convert its fields, and an absent one stays absent', async () => {
	const input = z.object({
		a: z
			.string()
			.optional()
			.transform((value) => value?.trim()),
		b: z.preprocess((value) => value ?? 'active', z.string()).optional(),
		c: z.preprocess((value) => (value as string).trim(), z.string()),
	});
	const calls: unknown[] = [];
	const Edit = withCommand('edit', { input, http: 'PATCH /a' });
	await using opened = await openApp(app('test', [recording(Edit, calls)]));
	await opened.send('PATCH /v1/a', { c: ' sent ' });
	assert.deepEqual(calls, [['edit', { c: 'sent' }]]);
});

const Net = z.object({ net: z.int() });
const Gross = Net.extend({ tax: z.int() });

test('a union whose earlier alternative hides a field of a later one is rejected, wherever it is', () => {
	const hiding = [
		z.union([Net, Gross]),
		z.union([z.union([z.string(), Net]), z.lazy(() => Gross).nullable()]),
		z.union([z.object({ price: Net }), z.object({ price: Gross })]),
		z.union([z.array(Net), z.array(Gross)]),
		z.union([Net.partial(), z.object({ tax: z.int() })]),
	];
	for (const union of hiding) {
		const schema = z.object({ id: z.string(), prices: z.array(union) });
		for (const definition of [
			{ commands: { add: { input: schema } } },
			{ queries: { get: { output: schema } } },
			{ queries: { get: { errors: { gone: schema } } } },
			{ events: { added: { data: schema, key: 'id' } } },
		])
			assert.throws(
				() => recording(contract('bills', { version: 1, ...definition })),
				/would drop the field '[\w.]*tax'/,
			);
	}
	for (const output of [
		z.union([Gross, Net]),
		z.union([Net.strict(), Gross]),
		z.union([Net.loose(), Gross]),
		z.union([z.object({ email: z.string() }), z.object({ phone: z.string() })]),
		z.union([Net.extend({ kind: z.literal('net') }), Gross.extend({ kind: z.literal('gross') })]),
		z.union([z.object({ id: z.uuid() }), z.object({ id: z.email(), name: z.string() })]),
	])
		recording(contract('bills', { version: 1, queries: { get: { output } } }));
});

test('a request with any union is rejected, or arrives whole and returns whole', async () => {
	const leaf = fc.constantFrom(
		z.int(),
		z.int().optional(),
		z.int().min(2),
		z.literal(1),
		z.string(),
	);
	const objectOf = (field: fc.Arbitrary<z.ZodType>) =>
		fc
			.dictionary(fc.constantFrom('a', 'b', 'c'), field, { minKeys: 1 })
			.map((shape) => z.object({ ...shape }));
	const unionOf = (field: fc.Arbitrary<z.ZodType>) =>
		fc.array(objectOf(field), { minLength: 2, maxLength: 3 }).map((options) => z.union(options));
	const unions = await fc.sample(
		unionOf(fc.oneof({ arbitrary: leaf, weight: 4 }, { arbitrary: unionOf(leaf), weight: 1 })),
		{ seed: 1, numRuns: 60 },
	);
	const services = unions.flatMap((union, index) => {
		const schema = z.object({ value: union });
		try {
			return recording(
				withCommand(`u${index}`, { input: schema, output: schema, http: `POST /u${index}` }),
			);
		} catch {
			return [];
		}
	});
	await using opened = await openApp(app('unions', services));
	const record = <T>(field: fc.Arbitrary<T>) =>
		fc.dictionary(fc.constantFrom('a', 'b', 'c'), field, { minKeys: 1, noNullPrototype: true });
	const scalar = fc.constantFrom<unknown>(1, 1, 2, 'x');
	const values = await fc.sample(record(fc.oneof(scalar, scalar, scalar, record(scalar))), {
		seed: 2,
		numRuns: 16,
	});
	let accepted = 0;
	for (const { contract: served } of services) {
		for (const value of values) {
			const { status, json } = await opened.send(`POST /v1/${served.name}`, { value });
			if (status === 422) continue;
			assert.deepEqual(json, { value });
			accepted++;
		}
	}
	assert.ok(accepted > 20, `${accepted}`);
});

test('an output or an event with the fields of two alternatives fails, and one of another kind loses them', async () => {
	const Contact = z.union([z.object({ email: z.string() }), z.object({ phone: z.string() })]);
	const User = z.discriminatedUnion('kind', [
		z.object({ kind: z.literal('guest'), theme: z.string().default('dark') }),
		z.object({ kind: z.literal('admin'), secret: z.string() }),
	]);
	const both = { email: 'a', phone: 'b' };
	const People = contract('people', {
		version: 1,
		queries: {
			contact: { auth: 'public', output: Contact, http: 'GET /contact' },
			user: { auth: 'public', output: User, http: 'GET /user' },
		},
		commands: { add: { auth: 'public', http: 'POST /add' } },
		events: { added: { data: z.object({ id: z.string(), contact: Contact }), key: 'id' } },
	});
	const people = service(People, { migrations: [] }, ({ tx }) => ({
		queries: { contact: () => both, user: () => ({ kind: 'guest' as const, secret: 'x' }) },
		commands: { add: () => tx((t) => t.emit.added({ id: '1', contact: both })) },
	}));
	await using opened = await openApp(app('people', [people]));
	assert.equal((await opened.send('GET /v1/contact')).status, 500);
	assert.equal((await opened.send('POST /v1/add')).status, 500);
	for (const path of [' /phone', '/contact/phone'])
		assert.ok(JSON.stringify(opened.logs).includes(`${path}: This field would be lost`), path);
	assert.deepEqual((await opened.send('GET /v1/user')).json, { kind: 'guest' });
});

test('a random default of an output is the same in a response and its replay', async () => {
	let draws = 0;
	const output = z.object({ id: z.int().default(() => ++draws) });
	const Ids = contract('ids', {
		version: 1,
		commands: { make: { auth: 'public', output, http: 'POST /ids' } },
	});
	const ids = service(Ids, { migrations: [] }, ({ tx }) => ({
		commands: { make: () => tx(() => ({})) },
	}));
	await using opened = await openApp(app('ids', [ids]));
	const client = httpClient(Ids, { baseUrl: opened.url });
	const make = () => client.make(undefined, { idempotencyKey: 'one' });
	assert.deepEqual(await make(), await make());
});

test('an optional field may have the name of a member of every object', async () => {
	const input = z.object({
		valueOf: z.int().optional(),
		inner: z.object({ constructor: z.string().optional() }),
	});
	await using opened = await openApp(
		app('test', [recording(withCommand('echo', { input, output: input, http: 'POST /a' }))]),
	);
	for (const value of [{ inner: {} }, { valueOf: 1, inner: { constructor: 'Ada' } }])
		assert.deepEqual((await opened.send('POST /v1/a', value)).json, value);
});

const Id = z.object({ id: z.string() });

test('a gateway does not start if an id of a command would reach another route', async () => {
	const remove = (input: z.ZodType, path = '/files/{id}') =>
		withCommand('remove', { input, http: `DELETE /${path.slice(1)}` });
	const other = (path: string) =>
		withCommand('other', { input: Id, http: `DELETE /${path.slice(1)}` });
	const rejection = {
		code: 'FLOTILLA_CONFIGURATION',
		message: /remove with id '[\w.]*' would reach/,
	};
	for (const path of ['/files/all', '/files/', '/files/{id}.zip'])
		await assert.rejects(start([remove(Id), other(path)]), rejection, path);
	await assert.rejects(
		start([remove(Id, '/files/{id}/lock'), other('/files/drafts/{id}')]),
		rejection,
	);
	const custom = route('DELETE /v1/files/all', { auth: 'public' }, () => new Response());
	await assert.rejects(start([remove(Id)], { routes: [custom] }), rejection);
	const old = proxy('/v1/files/old/*', { to: 'http://127.0.0.1:1', auth: 'public' });
	await assert.rejects(start([remove(Id, '/files/{id}/lock')], { routes: [old] }), rejection);
	for (const id of [z.uuid(), z.int(), z.enum(['a']), z.string().refine((text) => text !== 'all')])
		await start([remove(z.object({ id, more: z.int() })), other('/files/all')]);
	await start([remove(Id), other('/files/{id}:purge')]);
});

test('a call of a typed client reaches its own query with its id, or none', async () => {
	const query = { auth: 'public', output: z.any() } as const;
	const Users = contract('users', {
		version: 1,
		queries: { get: { ...query, input: Id, http: 'GET /users/{id}' } },
	});
	const Others = contract('others', {
		version: 1,
		queries: {
			me: { auth: 'public', http: 'GET /users/me' },
			at: { auth: 'public', http: 'GET /users/@me' },
			list: { auth: 'public', http: 'GET /users' },
			photo: { ...query, input: Id, http: 'GET /users/{id}/photo' },
			card: { ...query, input: Id, http: 'GET /users/{id}.vcf' },
		},
	});
	const calls: unknown[] = [];
	const routes = [route('GET /v1/users/count', { auth: 'public' }, () => Response.json(7))];
	await using opened = await openApp(
		app('users', [recording(Users, calls), recording(Others, calls)]),
		{ routes },
	);
	const users = httpClient(Users, { baseUrl: opened.url });
	for (const id of ['me', 'count', 'a.vcf', '', '.', '..', 'a/../me', '../users'])
		await assert.rejects(users.get({ id }), { effect: 'none' }, id);
	assert.deepEqual(calls, []);
	for (const id of ['@me', 'a/photo', 'me/', '%6de', 'me?', 'me#', 'me;a', '%2e%2e'])
		assert.deepEqual(await users.get({ id }), { id });
	await httpClient(Others, { baseUrl: opened.url }).me();
});

test('an operation with several scopes needs all of them', async () => {
	const auth = async (token: string) => ({
		subject: 'ada',
		issuer: 'test',
		scopes: token.split('.'),
	});
	await using opened = await openApp(
		app('test', [recording(withCommand('refund', { auth: ['read', 'write'], http: 'POST /a' }))]),
		{ auth },
	);
	for (const [token, status] of [
		['read', 403],
		['write', 403],
		['write.read', 204],
	] as const)
		assert.equal(
			(await opened.send('POST /v1/a', {}, { authorization: `Bearer ${token}` })).status,
			status,
		);
	for (const wrong of [['public', 'read'], [], ['a b']])
		assert.throws(
			() => withCommand('refund', { auth: wrong as never }),
			/must be 'public' or a scope/,
		);
});

test('values with brackets pass a query and a form unchanged', async () => {
	const input = z.object({
		filter: z.object({ owner: z.string(), at: z.union([z.int(), z.literal('now')]) }).optional(),
		expand: z.array(z.string()).optional(),
		items: z
			.union([z.array(z.object({ price: z.int(), gift: z.boolean() })), z.literal('')])
			.optional(),
		metadata: z.record(z.string(), z.string()).optional(),
	});
	const brackets = ['filter', 'expand', 'items', 'metadata'];
	const Shop = withCommand('add', {
		input,
		output: input,
		http: { route: 'POST /a', query: ['filter', 'expand'], form: 'preferred', brackets },
	});
	await using served = await openApp(app('shop', [recording(Shop)]));
	const Front = withCommand('pass', { input, output: input, http: 'POST /a' });
	const front = service(Front, { needs: { shop: Shop } }, ({ call }) => ({
		commands: {
			pass: (given: unknown) => (call.shop as never as { add(given: unknown): unknown }).add(given),
		},
	}));
	await using calling = await openApp(
		app('front', [front, externalApi(Shop, { url: served.url })]),
	);
	const text = fc.string().filter((one) => !one.includes('\0'));
	const values = fc.record(
		{
			filter: fc.record({ owner: text, at: fc.oneof(fc.integer(), fc.constant('now')) }),
			expand: fc.array(text, { minLength: 1, maxLength: 12 }),
			items: fc.oneof(
				fc.constant(''),
				fc.array(fc.record({ price: fc.integer(), gift: fc.boolean() }), { minLength: 1 }),
			),
			metadata: fc.dictionary(fc.constantFrom('0', '1', 'a b', 'é&='), text, { minKeys: 1 }),
		},
		{ requiredKeys: [] },
	);
	for (const value of await fc.sample(values, { seed: 3, numRuns: 40 }))
		assert.deepEqual(
			(await calling.send('POST /v1/a', value)).json,
			JSON.parse(JSON.stringify(value)),
		);
	assert.deepEqual((await served.send('POST /v1/a?expand[]=a')).json, { expand: ['a'] });
	for (const [query, status] of [
		['filter[ownr]=a', 422],
		['expand[1]=a', 422],
		['expand=a&expand[0]=b', 400],
		['filter[__proto__][a]=1', 400],
		['filter[][a]=1', 400],
		['filter[owner]=a&filter[at]=9007199254740993', 400],
	] as const)
		assert.equal((await served.send(`POST /v1/a?${query}`)).status, status, query);
});

test('a call of an external API has the media type of its binding, and no id with dots between slashes', async () => {
	await using server = await httpServer((response) => response.writeHead(204).end());
	const input = Id.extend({ name: z.string() });
	const Other = withCommand('edit', {
		input,
		http: { route: 'PATCH /a/{id}', mediaType: 'application/merge-patch+json' },
	});
	const front = service(
		withCommand('pass', { input, http: 'POST /a' }),
		{ needs: { other: Other } },
		({ call }) => ({
			commands: {
				pass: (given: unknown) =>
					(call.other as never as { edit(given: unknown): unknown }).edit(given),
			},
		}),
	);
	await using calling = await openApp(
		app('front', [front, externalApi(Other, { url: server.url })]),
	);
	for (const id of ['7', 'a/../b']) await calling.send('POST /v1/a', { id, name: 'Ada' });
	assert.deepEqual(
		server.requests.map(({ headers }) => headers['content-type']),
		['application/merge-patch+json'],
	);
});
