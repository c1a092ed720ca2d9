import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { contractsIn } from '@flotilla/server/project';
import { type Contract, contract } from 'flotilla';
import {
	type ContractsLock,
	compareLocks,
	lockContracts,
	type Operation,
	openApiDocument,
} from 'flotilla/internal';
import { z } from 'zod';
import shop from '../../../examples/shop/app/src/app.ts';
import { exportedProto } from '../../../packages/cli/src/contract/export-proto.ts';
import { lenient, libraryWith } from '../gateway/testing-library.ts';
import { serviceIn } from './testing-peers.ts';
import { fileNamed, openProject } from './testing-project.ts';

const project = openProject();
after(() => project[Symbol.dispose]());

const Tree = z.object({
	get below() {
		return z.array(Tree);
	},
});
const Odd = z.object({
	tree: Tree,
	shape: z.discriminatedUnion('kind', [
		z.object({ kind: z.literal('a') }),
		z.strictObject({ kind: z.literal('b'), size: z.number().gt(0) }),
	]),
	pair: z.tuple([z.string(), z.int32().nullable()]),
	counts: z.record(z.enum(['a', 'b']), z.int().multipleOf(5)),
	some: z.partialRecord(z.enum(['a', 'b']), z.unknown()),
	both: z.object({ a: z.url() }).and(z.object({ b: z.ulid() })),
	'odd name': z.string().startsWith('a').endsWith('/').max(9).default('a/'),
	rest: z.looseObject({ at: z.iso.datetime({ precision: 3 }).nullish() }),
	inner: z.object({ size: z.literal([1, 2]).default(1) }).prefault({}),
	json: z.json(),
});
const Oddities = contract('odd-ones', {
	version: 3,
	queries: { grow: { auth: 'public', http: 'POST /grow', input: Tree, output: Tree } },
	commands: {
		put: {
			auth: 'a:b',
			http: 'PUT /odd/{id}',
			input: Odd.extend({ id: z.uuid() }),
			output: z.array(Odd.meta({ id: 'Odd' })),
			errors: { gone: Tree },
		},
	},
});
const { contract: Pets } = await project.import('pets.ts', fileNamed('pets.yaml'));
const groups = {
	shop: contractsIn(shop),
	library: [libraryWith(lenient)],
	oddities: [Oddities],
	pets: [Pets],
};

/** The changes apart from events and from operations that the format does not offer. Each side numbers its fields itself. */
function changesOf(
	original: Contract,
	imported: readonly Contract[],
	isOffered: (operation: Operation) => unknown,
	lock?: ContractsLock,
) {
	const absent = [
		...original.events.keys(),
		...original.operations
			.values()
			.filter((one) => !isOffered(one))
			.map(({ name }) => name),
	];
	const same = imported.filter(
		({ name, version }) => name === original.name && version === original.version,
	);
	return compareLocks(lockContracts([original], lock), lockContracts(same))
		.filter(({ place, text }) => !(text === 'is gone' && absent.includes(place)))
		.map(({ contract, place, text }) => `${contract} ${place}: ${text}`);
}

for (const [title, all] of Object.entries(groups)) {
	const contracts = all.filter(({ operations }) => operations.values().some(({ http }) => http));

	test(`the OpenAPI document of ${title} gives equal contracts`, async () => {
		for (const [form, errorSchema] of Object.entries({ problems: undefined, formatted: {} })) {
			const document = JSON.stringify(
				openApiDocument({ title, version: '1', contracts, errorSchema }),
			);
			const imported = await project.import(
				`${title}-${form}.ts`,
				project.write(`${title}.json`, document),
			);
			assert.deepEqual(
				contracts.flatMap((one) => changesOf(one, imported.contracts, ({ http }) => http)),
				[],
			);
		}
	});

	test(`the .proto files of ${title} give equal contracts`, async () => {
		for (const one of contracts) {
			const name = `${one.name}-${one.version}`;
			const imported = await project.import(
				`${name}.ts`,
				project.write(`${name}.proto`, exportedProto([one], undefined)),
			);
			assert.deepEqual(
				changesOf(one, imported.contracts, ({ auth }) => auth),
				[],
			);
		}
	});
}

test('a .proto file has the numbers of the lock, and its declarations count once they are edited', async () => {
	const withInput = (input: z.ZodObject) =>
		contract('notes', { version: 1, queries: { get: { auth: 'public', input } } });
	const lock = lockContracts([withInput(z.object({ gone: z.string(), b: z.int() }))]);
	const Notes = withInput(z.object({ a: z.string(), b: z.int() }));
	const text = exportedProto([Notes], lock);
	const file = project.write('notes.proto', text.replaceAll('  ', '\t'));
	assert.equal(
		serviceIn(file, 'notes.v1.Notes').Get?.requestSerialize({ a: 'a', b: 0 }).toString('hex'),
		'10001a0161',
	);
	assert.deepEqual(
		changesOf(Notes, (await project.import('notes.ts', file)).contracts, Boolean, lock),
		[],
	);
	const edited = await project.import(
		'edited.ts',
		project.write('edited.proto', text.replace('a = 3', 'a = 9')),
	);
	assert.match(edited.notes, /changed after its export/);
	assert.match(edited.source, /a: proto.field\(9/);
});

test('all these modules compile', () => project.compile());

test('secret fields stay secret in the import of each format', async () => {
	const output = z.object({ key: z.string() });
	const Keys = contract('keys', {
		version: 1,
		commands: { create: { auth: 'operator', http: 'POST /keys', output, secret: ['key'] } },
	});
	const document = openApiDocument({ title: 'keys', version: '1', contracts: [Keys] });
	const files = { json: JSON.stringify(document), proto: exportedProto([Keys], undefined) };
	for (const [format, text] of Object.entries(files)) {
		const file = project.write(`keys.${format}`, text);
		const { contracts } = await project.import(`keys-${format}.ts`, file);
		assert.deepEqual(contracts[0]?.operations.get('create')?.secret, ['key'], format);
	}
});
