import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { contract } from './contract.ts';
import { type ContractDefinition, error, stream } from './definition.ts';

const Id = z.object({ id: z.string() });
const Order = z.object({ id: z.string(), status: z.string() });

/** A definition in plain JavaScript, which no compiler has checked. */
type Loose = Readonly<Record<string, unknown>>;

function rejected(definition: Loose, ...message: RegExp[]): void {
	assert.throws(
		() => contract('orders', { version: 1, ...definition } as ContractDefinition),
		(thrown) => {
			assert.ok(isFlotillaError(thrown, 'FLOTILLA_CONTRACT_INVALID'), String(thrown));
			for (const part of message) assert.match(thrown.message, part);
			return true;
		},
	);
}

function query(definition: Loose, message: RegExp): void {
	rejected({ queries: { get: definition } }, /orders@1\/get/, message);
}

function command(definition: Loose, message: RegExp): void {
	rejected({ commands: { place: definition } }, /orders@1\/place/, message);
}

function event(definition: Loose, message: RegExp): void {
	rejected({ events: { placed: definition } }, / orders@1\/placed /, message);
}

test('a contract is checked and made ready', () => {
	const Orders = contract('orders', {
		version: 2,
		description: 'Orders.',
		queries: {
			get: {
				input: Id,
				output: Order,
				errors: { notFound: Id },
				http: 'GET /orders/{id}',
				auth: 'user',
			},
			watch: { input: Id, output: stream(Order) },
		},
		commands: {
			place: {
				input: Id,
				output: Order,
				errors: { taken: error(Id, { status: 418 }), late: Id },
				http: {
					route: 'POST /orders',
					status: 201,
					awaitOutcome: { watch: 'watch', while: { status: 'pending' } },
				},
				auth: 'public',
				timeoutMs: 2_000,
			},
			tick: { idempotent: true },
		},
		events: { placed: { data: Order, key: 'id' } },
	});
	const operation = (name: string) => Orders.operations.get(name);
	assert.deepEqual([...Orders.operations.keys()], ['get', 'watch', 'place', 'tick']);
	assert.equal(operation('get')?.address, 'orders@2/get');
	assert.equal(operation('get')?.http?.path, '/v2/orders/{id}');
	assert.deepEqual(operation('get')?.http?.pathFields, ['id']);
	assert.deepEqual(
		[operation('get')?.timeoutMs, operation('watch')?.timeoutMs],
		[undefined, Infinity],
	);
	assert.deepEqual([operation('place')?.timeoutMs, operation('place')?.http?.status], [2_000, 201]);
	assert.deepEqual(operation('place')?.http?.awaitOutcome, {
		waitMs: 2_000,
		watch: 'watch',
		while: { status: 'pending' },
	});
	const status = (name: string, code: string) => operation(name)?.errors.get(code)?.status;
	assert.deepEqual(
		[status('get', 'notFound'), status('place', 'taken'), status('place', 'late')],
		[404, 418, 409],
	);
	assert.deepEqual([operation('tick')?.input, operation('tick')?.idempotent], [undefined, true]);
	assert.equal(Orders.events.get('placed')?.address, 'orders@2/placed');
});

test('a contract with a bad name or version is rejected', () => {
	for (const name of ['', 'Orders', '1orders', '-a', 'a_b', 'a b', 'a\n', 'ö', 'a'.repeat(41)]) {
		assert.throws(
			() => contract(name, { version: 1 }),
			(thrown) => isFlotillaError(thrown, 'FLOTILLA_CONTRACT_INVALID'),
			name,
		);
	}
	for (const version of [0, -1, 1.5, Number.NaN, Infinity, 1e21, '1', undefined]) {
		rejected({ version }, /version of the contract 'orders'/);
	}
});

test('names of operations, events and errors are camelCase and no built-in member of objects', () => {
	const bad = ['', 'Get', 'get-it', 'get_it', '1get', 'g'.repeat(41), 'toString', 'constructor'];
	for (const name of bad) {
		rejected({ queries: { [name]: {} } }, /orders@1\//, /name/);
		rejected({ commands: { [name]: {} } }, /orders@1\//, /name/);
		rejected({ events: { [name]: { data: Id, key: 'id' } } }, /orders@1\//, /name/);
		query({ errors: { [name]: Id } }, /error name '/);
	}
	for (const name of ['try', 'then'])
		rejected({ queries: { [name]: {} } }, /'try' and 'then' are reserved/);
});

test('unknown keys are rejected everywhere in a contract', () => {
	rejected({ querys: {} }, /contract 'orders'/, /unknown key 'querys'/);
	query({ timeout: 3 }, /unknown key 'timeout'/);
	query({ idempotent: true }, /unknown key 'idempotent'/);
	query({ constructor: 1 }, /unknown key 'constructor'/);
	event({ data: Id, key: 'id', order: 1 }, /unknown key 'order'/);
	query({ http: { route: 'GET /a', stauts: 201 }, auth: 'public' }, /unknown key 'stauts'/);
	const awaitOutcome = { watch: 'watch', while: { status: 'x' }, waitMS: 3 };
	rejected(
		{
			queries: { watch: { input: Id, output: stream(Order) } },
			commands: {
				place: { output: Order, http: { route: 'POST /a', awaitOutcome }, auth: 'public' },
			},
		},
		/orders@1\/place/,
		/unknown key 'waitMS'/,
	);
});

test('a query and a command do not share a name', () => {
	rejected({ queries: { get: {} }, commands: { get: {} } }, /orders@1\/get/, /have the same name/);
});

test('schemas without a JSON form are rejected everywhere in a contract', () => {
	const formless = {
		date: z.date(),
		coerced: z.coerce.date(),
		bigint: z.bigint(),
		custom: z.custom<string>(),
		instance: z.instanceof(Map),
		map: z.map(z.string(), z.string()),
		set: z.set(z.string()),
		symbol: z.symbol(),
		undefined: z.undefined(),
		nan: z.nan(),
		transform: z.transform((value) => value),
	};
	for (const [kind, schema] of Object.entries(formless)) {
		const inner = z.object({ id: z.string(), inner: z.array(schema as z.ZodType) });
		query({ input: inner }, /'input'.*JSON/);
		query({ output: inner }, /'output'.*JSON/);
		query({ output: stream(inner) }, /'output'.*JSON/);
		query({ errors: { gone: inner } }, /'errors\.gone'.*JSON/);
		query({ errors: { gone: error(inner, { status: 410 }) } }, /'errors\.gone'.*JSON/);
		event({ data: inner, key: 'id' }, /schema .data. of .* has no JSON form/);
		assert.ok(kind);
	}
	query({ input: { id: 'string' } }, /not a Standard Schema/);
	const { jsonSchema: _, ...bare } = Id['~standard'] as unknown as Record<string, unknown>;
	query(
		{ output: { '~standard': { ...bare, vendor: 'plain' } } },
		/\(plain\) provides no JSON Schema/,
	);
});

test('an input schema describes an object', () => {
	for (const input of [z.string(), z.array(Id), z.any(), z.union([Id, z.string()]), z.null()]) {
		query({ input }, /must describe an object/);
	}
	interface Tree {
		children: Tree[];
	}
	const Tree: z.ZodType<Tree> = z.object({ children: z.lazy(() => z.array(Tree)) });
	const inputs = [
		Id.meta({ id: 'Id' }),
		z.union([Id, Order]),
		z.discriminatedUnion('kind', [
			Id.extend({ kind: z.literal('a') }),
			Order.extend({ kind: z.literal('b') }),
		]),
		z.intersection(Id, Order),
		z.record(z.string(), z.string()),
		z.preprocess((value) => value, Id),
		Tree,
		Tree.meta({ id: '50%/tree' }),
	];
	for (const input of inputs) contract('orders', { version: 1, queries: { get: { input } } });
});

test('a command cannot have a streaming result', () => {
	command({ output: stream(Id) }, /only queries/);
});

test('timeouts are 1 ms to an hour, and only a stream may have none', () => {
	for (const timeoutMs of [0, -1, 0.5, 3_600_001, Infinity, Number.NaN]) {
		query({ timeoutMs }, /timeoutMs is/);
	}
	query({ output: stream(Id), timeoutMs: 3_600_001 }, /timeoutMs is/);
	for (const timeoutMs of [1, 3_600_000]) {
		contract('orders', { version: 1, queries: { get: { timeoutMs } } });
	}
	contract('orders', { version: 1, queries: { get: { output: stream(Id), timeoutMs: Infinity } } });
});

test('the status of a declared error is 400 to 499', () => {
	for (const status of [399, 500, 404.5, Number.NaN]) {
		query({ errors: { gone: error(Id, { status }) } }, /status of the error 'gone'/);
	}
});

test('an operation with a route must have `auth`', () => {
	query({ http: 'GET /a' }, /no `auth`/);
	for (const auth of ['', 'two scopes', 'a"b', 'ö', 'a\n']) {
		query({ http: 'GET /a', auth }, /auth is/);
	}
	contract('orders', { version: 1, queries: { get: { http: 'GET /a', auth: 'orders:read' } } });
});

test('a route is a method and a path', () => {
	const routes = ['/a', 'GET a', 'get /a', 'GET  /a', 'HEAD /a', 'GET /a?b=c'];
	for (const http of [...routes, 'GET /{a', 'GET /a b', 'GET /a/{b}{c}', 'GET /{a-b}', 'GET //a']) {
		query({ http, auth: 'public' }, /METHOD \/path/);
	}
	for (const status of [199, 400, 200.5]) {
		query({ http: { route: 'GET /a', status }, auth: 'public' }, /must be 200 to 308/);
	}
});

test('a field of a path is a plain field of the input, and occurs once', () => {
	const open = { auth: 'public' };
	query({ ...open, http: 'GET /a/{id}' }, /\{id\}, which the input schema lacks/);
	query({ ...open, http: 'GET /a/{ID}', input: Id }, /\{ID\}, which the input schema lacks/);
	query({ ...open, http: 'GET /a/{constructor}', input: Id }, /which the input schema lacks/);
	query({ ...open, http: 'GET /{id}/{id}', input: Id }, /repeats a field/);
	for (const field of [z.array(z.string()), Id, z.any(), z.record(z.string(), z.string())]) {
		const input = z.object({ id: field });
		query({ ...open, http: 'GET /a/{id}', input }, /not a plain text, number or boolean/);
	}
	const inputs = [Id.meta({ id: 'IdOfPath' }), z.object({ id: z.int() }), z.union([Id, Order])];
	for (const input of inputs) {
		contract('orders', {
			version: 1,
			queries: { get: { input, http: 'GET /a/{id}', auth: 'public' } },
		});
	}
});

test('two operations do not share a route', () => {
	const get = { input: Id, http: 'GET /orders/{id}', auth: 'public' };
	const sku = { input: z.object({ sku: z.string() }), http: 'GET /orders/{sku}', auth: 'public' };
	rejected({ queries: { get, sku } }, /orders@1\/sku/, /orders@1\/get has the same route/);
	const fine = { input: Id, http: 'DELETE /orders/{id}', auth: 'public' };
	contract('orders', { version: 1, queries: { get }, commands: { fine } } as ContractDefinition);
});

test('awaitOutcome needs a streaming query, an input for it in the result, and a condition', () => {
	const watch = { input: Id, output: stream(Order) };
	const awaiting = (
		awaitOutcome: Loose,
		message: RegExp,
		place: Loose = {},
		queries: Loose = { watch },
	) =>
		rejected(
			{
				queries,
				commands: {
					place: {
						output: Order,
						auth: 'public',
						http: {
							route: 'POST /a',
							awaitOutcome: { while: { status: 'x' }, watch: 'watch', ...awaitOutcome },
						},
						...place,
					},
				},
			},
			/orders@1\/place/,
			message,
		);
	awaiting({ watch: 'nothing' }, /'nothing' is not a streaming query/);
	awaiting({ watch: 'place' }, /'place' is not a streaming query/);
	awaiting({}, /'watch' is not a streaming query/, {}, { watch: { input: Id, output: Order } });
	awaiting({ while: { state: 'x' } }, /needs 'state' in the output/);
	awaiting({ while: { toString: 'x' } }, /needs 'toString' in the output/);
	awaiting({ while: {} }, /awaitOutcome.while is empty/);
	awaiting({}, /needs 'status' in the output/, { output: Id });
	awaiting({}, /needs 'status' in the output/, { output: undefined });
	const other = z.object({ other: z.string() });
	awaiting(
		{},
		/needs 'other' in the output/,
		{},
		{ watch: { input: other, output: stream(Order) } },
	);
	for (const waitMs of [-1, 30_001, Number.NaN]) awaiting({ waitMs }, /must be 0 to 30000/);
	const awaitOutcome = { watch: 'watch', while: { status: 'x' } };
	const get = { input: Id, output: Order, auth: 'public', http: { route: 'GET /a', awaitOutcome } };
	rejected({ queries: { watch, get } }, /orders@1\/get/, /only commands can have/);
});

test('the ordering key of an event is a required text field of its data', () => {
	for (const key of ['', 'Id', 'other', 'constructor', undefined])
		event({ data: Id, key }, /`key` is '/);
	for (const id of [z.string().optional(), z.string().nullable(), z.int(), z.any()]) {
		event({ data: z.object({ id }), key: 'id' }, /`key` is 'id', but must name a required/);
	}
	event({ data: z.object({ id: z.string().default('x') }), key: 'id' }, /`key` is 'id'/);
	event({ data: z.union([Id, z.object({ other: z.string() })]), key: 'id' }, /`key` is 'id'/);
	for (const data of [
		Id,
		Id.meta({ id: 'EventId' }),
		z.union([Id, Order]),
		Id.extend({ id: z.uuid() }),
	]) {
		contract('orders', { version: 1, events: { placed: { data, key: 'id' } } });
	}
});

test('a version is a required whole number of an output, and of the input of a command', () => {
	const Stock = z.object({ id: z.string(), version: z.int() });
	const auth = 'public';
	const http = { route: 'PUT /a', version: 'version' };
	const read = { route: 'GET /a', version: 'version' };
	const { operations } = contract('stock', {
		version: 1,
		queries: { get: { output: Stock, auth, http: { route: 'GET /a', version: 'version' } } },
		commands: {
			put: { input: Stock, output: Stock, auth, http: { route: 'PUT /a', version: 'version' } },
			drop: { input: Stock, auth, http: { route: 'DELETE /a', version: 'version' } },
		},
	});
	const matched = [...operations.values()].map((one) => one.http?.matchField);
	assert.deepEqual(matched, [undefined, 'version', 'version']);
	query({ auth, http: read }, /output has no required whole number 'version'/);
	query({ output: Id, auth, http: read }, /output has no required whole number 'version'/);
	query({ output: stream(Stock), auth, http: read }, /streaming results cannot have a `version`/);
	const text = Stock.extend({ version: z.string() });
	command({ input: text, output: Stock, auth, http }, /input has no required whole number/);
	const perhaps = Stock.extend({ version: z.int().optional() });
	command({ input: perhaps, output: Stock, auth, http }, /input has no required whole number/);
	const inPath = { route: 'PUT /a/{version}', version: 'version' };
	command({ input: Stock, output: Stock, auth, http: inPath }, /a field of its path/);
});

test('a deprecation has real days in their order, and an address that fits a header', () => {
	const make = (deprecated: object) =>
		contract('orders', { version: 1, deprecated: deprecated as never, queries: { get: {} } });
	const since = '2026-12-01';
	const whole = { since, sunset: '2027-12-01', see: 'https://example.com/v2' };
	assert.deepEqual(make(whole).operations.get('get')?.deprecated, whole);
	for (const wrong of [
		{},
		{ since: 'soon' },
		{ since: '2026-13-01' },
		{ since, sunset: '2026-11-30' },
		{ since, sunset: 'never' },
		{ since, see: 'javascript:alert(1)' },
		{ since, see: '/a>; rel="x"' },
		{ since, until: since },
	]) {
		assert.throws(() => make(wrong), /deprecated/, JSON.stringify(wrong));
	}
});
