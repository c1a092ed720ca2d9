import assert from 'node:assert/strict';
import { readFileSync, symlinkSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { externalApi } from '@flotilla/gateway/external';
import { app, contract } from 'flotilla';
import {
	importContracts,
	importedModule,
} from '../../../packages/cli/src/contract/import/import.ts';
import { openApp } from '../gateway/testing-library.ts';
import { httpServer } from './testing-peers.ts';
import { fileNamed, forwarding, openProject } from './testing-project.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const project = opened.use(openProject());
const file = fileNamed('pets.yaml');
const { contract: Pets, notes } = await project.import('pets.ts', file);
let respond: (response: ServerResponse) => unknown;
const { url, requests } = opened.use(await httpServer((response) => respond(response)));
const Behind = contract('behind', Pets.definition);
const { send } = opened.use(
	await openApp(app('pets', [forwarding(Pets, Behind, () => {}), externalApi(Behind, { url })]), {
		graphql: true,
		grpc: true,
	}),
);
const key = { 'x-key': 's:ada' };

test('the module compiles, and lists what it lacks', () => {
	project.compile();
	const expected = [
		/HEAD: HEAD \/pets/,
		/image\/png: upload/,
		/"old" in listPets/,
		/In responses, the rule `uniqueItems` is not checked: Pet.toys/,
	];
	for (const note of expected) assert.match(notes, note);
});

test('parameters and response headers keep their names', async () => {
	respond = (response) => response.setHeader('x-total', 7).end('[]');
	const { json, headers } = await send('GET /api/v3/pets?page[size]=1&tag=a&tag=b&filter[a]=c');
	assert.deepEqual([json, headers.get('x-total')], [[], '7']);
	assert.equal(
		requests.at(-1)?.line,
		'GET /api/v3/pets?page%5Bsize%5D=1&tag=a&tag=b&filter%5Ba%5D=c',
	);
	assert.equal((await send('GET /api/v3/pets?page[size]=0')).status, 422);
});

test('a value keeps the fields of its alternative, although an earlier one matches', async () => {
	const dog = { name: 'Rex', barks: true, mother: { name: 'Ida', barks: false, mother: null } };
	respond = (response) => response.end(requests.at(-1)?.body.replaceAll('{', '{"id":7,'));
	assert.equal((await send('POST /api/v3/pets', dog)).status, 401);
	assert.partialDeepStrictEqual(await send('POST /api/v3/pets', dog, key), {
		status: 201,
		json: dog,
	});
	assert.ok(requests.at(-1)?.headers['idempotency-key']);
	assert.equal(requests.at(-1)?.headers['x-key'], undefined);
});

test('an error has the body of the document', async () => {
	respond = (response) => response.writeHead(404).end('{"reason":"gone"}');
	const { status, json } = await send('PATCH /api/v3/pets/7', {}, key);
	assert.deepEqual([status, json], [404, { reason: 'gone' }]);
});

test('forms and redirects pass', async () => {
	respond = (response) => response.writeHead(303, { location: '/home' }).end('See /home');
	const { status, headers } = await send(
		'POST /api/v3/token',
		new URLSearchParams({ code: 'a/' }),
		key,
	);
	assert.deepEqual(
		[status, headers.get('location'), requests.at(-1)?.body],
		[303, '/home', 'code=a%2F'],
	);
});

test('bad input gets a message, and changes nothing', async () => {
	const text = readFileSync(file, 'utf8');
	const before = requests.length;
	const doublings = Array.from({ length: 40 }, (_, at) => `- &${at + 1} { <<: [*${at}, *${at}] }`);
	const files = [
		['old.json', '{"swagger":"2.0"}', /Convert it from Swagger 2/],
		['broken.yaml', 'a: [', /cannot be read/],
		['bomb.yaml', ['- &0 { a: 1 }', ...doublings].join('\n'), /alias count/],
		['odd.json', '{"openapi":"3.1.0","paths":{"/":null}}', /wrong type/],
		['remote.yaml', text.replace('pets-error.yaml', `${url}/error.yaml`), /must be local/],
		['secret.yaml', text.replace('pets-error.yaml', '/etc/passwd'), /must be local/],
		['dangling.yaml', text.replace('pets-error.yaml', '#/nowhere'), /nowhere/],
		[
			'missing.proto',
			'import "a/b.proto"; service S { rpc F(a.B) returns (a.B); }',
			/directory of a\/b.proto with -I/,
		],
	] as const;
	for (const [name, content, message] of files)
		await assert.rejects(importedModule(project.write(name, content), {}), message, name);
	assert.equal(requests.length, before);
	await assert.rejects(importedModule(file, { only: ['add', 'ad'] }), /'ad' matches no operation/);
	const out = project.write('mine.ts', '// Mine');
	await assert.rejects(importContracts(file, { out }), /--force/);
	assert.equal(readFileSync(out, 'utf8'), '// Mine');
});

test('a document cannot copy a file from outside its directory into the module', async () => {
	using other = openProject();
	const secret = other.write('secret #1.json', '{"token":"hunter2"}');
	const directory = dirname(secret);
	const path = `${directory}/secret%20%231.json`;
	const reading = (target: string) => {
		const schema = { type: 'string', default: { $ref: `${target}#/token` } };
		const get = { parameters: [{ name: 'q', in: 'query', schema }], responses: { 204: {} } };
		return project.write('spy.json', JSON.stringify({ openapi: '3.1.0', paths: { '/': { get } } }));
	};
	symlinkSync(secret, join(dirname(reading('')), 'link.json'));
	for (const target of [path, `file://${path}`, `${'../'.repeat(30)}${path.slice(1)}`, 'link.json'])
		await assert.rejects(importedModule(reading(target), {}), /secret #1\.json.* -I/s, target);
	const { source } = await importedModule(reading(path), { include: [directory] });
	assert.match(source, /secret #1\.json[\s\S]*hunter2/);
});

test('a merge key of YAML brings its security and its rules', async () => {
	const text = `
openapi: 3.0.3
x-secured: &secured { security: [{ oauth: [admin] }] }
x-short: &short { type: string, maxLength: 3 }
paths:
  /secured:
    get:
      <<: *secured
      operationId: secured
      responses: { 200: { content: { application/json: { schema: { <<: *short, maxLength: 1 } } } } }
  /open:
    get: { operationId: forgotten, responses: { 204: {} } }`;
	const imported = await project.import('merged.ts', project.write('merged.yaml', text));
	const { auth, output } = imported.contract.operations.get('secured') ?? {};
	assert.equal(auth, 'admin');
	assert.deepEqual(
		['a', 'ab', 1].map((value) => 'value' in (output?.check(value) ?? {})),
		[true, false, false],
	);
	assert.match(imported.notes, /names no security.*: forgotten$/m);
});

test('operations with different security schemes get different scopes', async () => {
	const text = `
openapi: 3.0.3
security: [{ token: [] }]
paths:
  /me:
    get: { operationId: me, responses: { 204: {} } }
    delete: { operationId: purge, security: [{ adminKey: [] }], responses: { 204: {} } }`;
	const { contract } = await project.import('schemes.ts', project.write('schemes.yaml', text));
	assert.deepEqual(
		['me', 'purge'].map((name) => contract.operations.get(name)?.auth),
		['scheme:token', 'scheme:adminKey'],
	);
	const scoped = project.write('scoped.yaml', text.replace('token: []', 'token: [user]'));
	const { operations } = (await project.import('scoped.ts', scoped)).contract;
	assert.equal(operations.get('purge')?.auth, 'scheme:adminKey');
});

test('a list is sent in the way that the document says', async () => {
	const text = `
openapi: 3.0.3
paths:
  /a:
    post:
      parameters: [{ name: expand, in: query, style: deepObject, schema: &list { type: array, items: { type: string } } }]
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema: { properties: { scopes: *list } }
            encoding: { scopes: { explode: false } }
      responses: { 204: {} }`;
	const imported = await project.import('lists.ts', project.write('lists.yaml', text), {
		auth: 'public',
	});
	const Lists = contract('behind', imported.contract.definition);
	await using lists = await openApp(
		app('lists', [forwarding(imported.contract, Lists, () => {}), externalApi(Lists, { url })]),
	);
	respond = (response) => response.writeHead(204).end();
	await lists.send('POST /a?expand[]=x&expand[]=y', new URLSearchParams({ scopes: 'a,b' }));
	const { line = '', body } = requests.at(-1) ?? {};
	assert.deepEqual(
		[decodeURIComponent(line), body],
		['POST /a?expand[0]=x&expand[1]=y', 'scopes=a%2Cb'],
	);
});

let documents = 0;
/** Imports a document whose operation `post` has the schema A as its output, and whose operation `get` has a body. */
function importSchema(A: object) {
	const content = { 'application/json': { schema: { $ref: '#/components/schemas/A' } } };
	const item = {
		post: { operationId: 'post', responses: { 200: { content } } },
		get: { requestBody: { content } },
	};
	const document = { openapi: '3.1.0', paths: { '/': item }, components: { schemas: { A } } };
	return project.import(
		`schema-${documents++}.ts`,
		project.write('schema.json', JSON.stringify(document)),
	);
}

test('a valid value passes unchanged', async () => {
	const kind = { type: 'string' };
	const value = { kind: 'dog', barks: true };
	const schemas: object[] = [
		{ properties: { kind }, discriminator: { propertyName: 'kind' } },
		{ required: ['kind'] },
		JSON.parse('{"properties":{"kind":{}},"if":{},"then":{"properties":{"barks":{}}}}'),
		{ properties: { kind }, dependentSchemas: { kind: { properties: { barks: {} } } } },
		{ properties: { kind }, unevaluatedProperties: { type: 'boolean' } },
		{ properties: { kind, barks: {}, valueOf: kind } },
		{ anyOf: [{ $ref: '#/components/schemas/A' }, { type: 'object' }] },
		{ properties: { kind: { pattern: '^(a+)+$|dog', default: `${'a'.repeat(60)}!` }, barks: {} } },
	];
	for (const schema of schemas) {
		const imported = await importSchema(schema);
		assert.deepEqual(imported.contract.operations.get('post')?.output?.check(value), { value });
		assert.match(imported.notes, /GET has a body/);
	}
});

test('a field of one direction is optional behind a reference too, and discriminates no union', async () => {
	const animal = (kind: string, field: string) => ({
		required: ['kind'],
		properties: { kind: { enum: [kind], writeOnly: true }, [field]: {} },
	});
	const secret = { $ref: '#/components/schemas/A/$defs/secret' };
	const $defs = { secret: { type: 'string', writeOnly: true } };
	const value = { barks: true };
	for (const schema of [
		{ $defs, required: ['secret'], properties: { secret, barks: {} } },
		{
			$defs,
			required: ['secret'],
			properties: { secret: { allOf: [secret, { minLength: 8 }] }, barks: {} },
		},
		{
			$defs,
			required: ['secret'],
			properties: { secret: { allOf: [secret], nullable: true }, barks: {} },
		},
		{ oneOf: [animal('cat', 'lives'), animal('dog', 'barks')] },
	]) {
		const { contract } = await importSchema(schema);
		assert.deepEqual(contract.operations.get('post')?.output?.check(value), { value });
	}
});

test('a subtype may narrow a recursive field of its base', async () => {
	const base = { $ref: '#/components/schemas/A/$defs/base' };
	const { contract } = await importSchema({
		$defs: { base: { properties: { parent: base } } },
		allOf: [base, { properties: { name: {}, parent: { $ref: '#/components/schemas/A' } } }],
	});
	const value = { name: 'c', parent: { name: 'b', parent: { name: 'a' } } };
	assert.deepEqual(contract.operations.get('post')?.output?.check(value), { value });
});

test('the items of a tuple are optional beyond `minItems`', async () => {
	const { contract } = await importSchema({
		prefixItems: [{ type: 'string' }, { type: 'string' }],
	});
	assert.deepEqual(contract.operations.get('post')?.output?.check(['a']), { value: ['a'] });
});

test('a rule that does not arrive as it was written is listed', async () => {
	for (const [schema, note] of [
		[{ type: 'string', enum: ['1.0', 1.1] }, /another type/],
		[{ type: 'integer', enum: [2 ** 53] }, /may be rounded/],
		[{ type: 'number', default: 2 ** 63 }, /may be rounded/],
		[{ prefixItems: [{}], minItems: 2 }, /length of a tuple/],
		[{ prefixItems: [{}], maxItems: 2 }, /length of a tuple/],
	] as const)
		assert.match((await importSchema(schema)).notes, note);
});

test('a schema that explodes is rejected', async () => {
	const allOf = Array.from({ length: 30 }, (_, minimum) => ({
		oneOf: [{ minimum }, { type: 'string' }],
	}));
	await assert.rejects(importSchema({ allOf }), /combinations/);
});

test('--auth leaves the security of the file alone', async () => {
	const { contract: Open } = await project.import('open.ts', file, { auth: 'public' });
	assert.equal(Open.operations.get('add')?.auth, 'user');
});
