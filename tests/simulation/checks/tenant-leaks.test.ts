import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { type Report, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import type { Edit } from '../edited.ts';
import { quiet } from '../quiet.ts';
import { namesOf } from '../scenarios.ts';
import { testCases } from './cards/runs.ts';
import { Notes } from './notes/contracts.ts';

const app = import.meta.resolve('./notes/app.ts');

function optionsWith(edits: readonly Edit[]): SimulateOptions {
	const source = edits.reduce(
		(text, [original, replacement]) => {
			assert.ok(text.includes(original), original);
			return text.replace(original, () => replacement);
		},
		readFileSync(new URL(app), 'utf8'),
	);
	return { ...quiet, replacements: new Map([[app, source]]) };
}

function body(name: 'get' | 'change', code: string): Edit {
	const handler = `async ({ id }, { errors, principal }) => ${name === 'get' ? 'read' : 'tx'}(async (t) => {
		const tenant = currentTenant();
		${code}
	})`;
	return [`${name}: () => {}`, `${name}: ${handler}`];
}

function clientOf(world: World, tenant: string) {
	const principal = { subject: 'ada', issuer: 'test', tenant, scopes: ['user', 'operator'] };
	return world.client(Notes, { principal });
}

/** Both tenants have `n-1`, and only globex has `n-2` and `n-3`. Then acme calls with the given ids. */
function run(edits: readonly Edit[], ids: readonly string[] = ['n-1', 'n-2']): Promise<Report> {
	return simulate(app, { ...optionsWith(edits), warnings: true }, async (world) => {
		const [acme, globex] = [clientOf(world, 'acme'), clientOf(world, 'globex')];
		await acme.add({ id: 'n-1', text: 'of acme' });
		await globex.add({ id: 'n-1', text: 'of globex' });
		await globex.add({ id: 'n-2', text: 'only of globex' });
		await globex.add({ id: 'n-3', text: 'also only of globex' });
		await acme.list();
		await acme.audit();
		for (const id of ids) {
			await acme.try.get({ id });
			await acme.try.change({ id });
		}
	});
}

const sql = (text: string): string => `\`${text.replaceAll(/:(\w+)/g, '$${$1}')}\``;
const all = (text: string): string => `await t.all(z.looseObject({}))${sql(text)}`;
const write = (text: string): string => `await t.run${sql(text)};`;
const joined = 'select upper(text) as title from notes as n left join shares s on s.note_id = n.id';
const dismissal = '// flotilla-ignore tenant-leak: notes are public\n';

testCases((code) => run([body('get', code)]), {
	warning: 'notes@1/get returns the data of another tenant',
	lines:
		/'acme' a row of 'notes' that belongs to 'globex'.*\n +inserted .*insert into notes.*\n +read .*select/,
	bugs: {
		'a list without the tenant': `return ${all('select id, text from notes')};`,
		'a list without any key': `return ${all('select text from notes')};`,
		'a query by an id that both tenants have, after a check': `
			if ((${all('select id from notes where tenant = :tenant and id = :id')}).length === 0) return;
			return ${all('select text from notes where id = :id')};`,
		'a query by id alone': `return ${all('select text from notes where id = :id')};`,
		'a query that selects the tenant and ignores it': `return ${all('select * from notes')};`,
		'a join that returns no key': `return ${all(`${joined} where n.id = :id`)};`,
		'a query of a library': `return (await t.query('select id, text from notes', [])).rows;`,
	},
	idioms: {
		'a query with the tenant': `return ${all('select * from notes where tenant = :tenant')};`,
		'a comparison of the tenant in the handler': `
			const [note] = ${all('select * from notes where id = :id')};
			if (note?.tenant !== tenant) throw errors.notFound({ id });
			return note;`,
		'a filter in the handler': `return (${all('select * from notes')}).filter((one) => one.tenant === tenant);`,
		'a check whether an id is free': `return { id, isFree: (${all('select id from notes where id = :id')}).length === 0 };`,
		'a note that is shared with the tenant': `
			if ((${all('select 1 from shares where tenant = :tenant and note_id = :id')}).length === 0) return;
			return ${all('select id, text from notes where id = :id')};`,
		'a join with the tenant': `return ${all(`${joined} where n.id = :id and n.tenant = :tenant`)};`,
		'a rule about scopes': `if (principal.scopes.includes('operator')) return ${all('select * from notes')};`,
		'a dismissed list': `${dismissal}return ${all('select id, text from notes')};`,
	},
});

describe('a number of a row that shows its tenant', () => {
	const responding = (size: string) =>
		run(
			[
				body(
					'get',
					`const [note] = ${all('select *, length(text) as text_size from notes where id = :id')};
					return { id, textSize: ${size} };`,
				),
			],
			['n-2', 'n-3'],
		);

	test('gets a warning', async () => {
		assert.deepEqual(namesOf(await responding('note.text_size')), [
			'notes@1/get returns the data of another tenant',
		]);
	});

	test('may equal the default with which the handler replaces it', async () => {
		const size = "note.tenant === tenant ? note.text_size : 'only of globex'.length";
		assert.deepEqual(namesOf(await responding(size)), []);
	});
});

const byIdAlone = write("update notes set text = 'changed' where id = :id");

testCases((code) => run([body('change', code)]), {
	warning: 'notes@1/change changes the data of another tenant',
	lines: /'acme' change a row of 'notes' that belongs to 'globex'.*\n +inserted .*\n +changed /,
	bugs: {
		'an update by id alone': byIdAlone,
		'a deletion by id alone': write('delete from notes where id = :id'),
		'an update by an id that both tenants have, after a check': `
			if ((${all('select id from notes where tenant = :tenant and id = :id')}).length > 0) ${byIdAlone}`,
	},
	idioms: {
		'an update with the tenant': write(
			"update notes set text = '' where tenant = :tenant and id = :id",
		),
		'an update whose other condition excludes the rows of others': write(
			"update notes set owner_id = 'x' where id = :id and text = 'of acme'",
		),
		'an update by a key that has changed since the insert': `
			${write('update notes set owner_id = :id where tenant = :tenant')}
			${write("update notes set text = '' where owner_id = :id")}`,
		'an update by the key of a subquery': `const other = 'n-2';
			${write("update notes set owner_id = 'x' where text = (select 'of acme' from (select note_id as id from shares) as shared where id = :other)")}`,
		'an update that is rolled back': `${byIdAlone} throw errors.notFound({ id });`,
	},
});

test('a table that does not store the tenant is shared', async () => {
	const shared: readonly Edit[] = [
		['const { read, tx, currentTenant } = environment;', 'const { read, tx } = environment;'],
		['const Note =', "const currentTenant = () => 'everybody'; const Note ="],
	];
	assert.deepEqual(namesOf(await run([...shared, body('change', byIdAlone)])), []);
});

test('a row that has moved to another tenant belongs to that one', async () => {
	const moved = `
		const [note] = ${all('select * from notes where id = :id')};
		if (note?.tenant !== tenant) throw errors.notFound({ id });`;
	const handOver: Edit = [
		'on conflict do nothing`;',
		`on conflict do nothing\`; ${write("update notes set tenant = 'acme' where id = 'n-2'")}`,
	];
	const edits = [handOver, body('get', `${moved} return note;`), body('change', moved + byIdAlone)];
	assert.deepEqual(namesOf(await run(edits, ['n-2'])), []);
});

test('an insert that does not name its columns is recognized too', async () => {
	const unnamed: readonly Edit[] = [
		['notes (tenant, id, text) values', 'notes values'],
		[' owner_id text,', ''],
	];
	assert.deepEqual(namesOf(await run([...unnamed, body('change', byIdAlone)], ['n-2'])), [
		'notes@1/change changes the data of another tenant',
	]);
});

test('a generated workload repeats some of its calls as another tenant', async () => {
	const edits: readonly Edit[] = [
		['add: ({ id, text }) =>', 'add: ({ text }, { commandId: id }) =>'],
		['on conflict do nothing`;', 'on conflict do nothing`; return { id };'],
		body('get', `return ${all('select text from notes where id = :id')};`),
	];
	for (const seed of [2, 3, 4]) {
		const report = await simulate(app, { ...optionsWith(edits), seed }, (world) =>
			world.runWorkload(),
		);
		assert.deepEqual(namesOf(report), ['notes@1/get returns the data of another tenant']);
	}
});

test('a generated workload finds a forgotten tenant, and accepts the correct app', async () => {
	const generated = (edits: readonly Edit[]) =>
		simulate(app, optionsWith(edits), (world) => world.runWorkload());
	assert.deepEqual(namesOf(await generated([])), []);
	assert.deepEqual(namesOf(await generated([body('change', byIdAlone)])), [
		'notes@1/change changes the data of another tenant',
	]);
});

test('a story shows the other tenant of a row that is too long to show in full', async () => {
	const wide = `select '${'x'.repeat(500)}' as header, text, tenant from notes where id = :id`;
	const options = optionsWith([body('get', `return ${all(wide)};`)]);
	const report = await simulate(app, { ...options, warnings: true, entries: 1 }, async (world) => {
		await clientOf(world, 'globex').add({ id: 'n-1', text: 'of globex' });
		await clientOf(world, 'acme').get({ id: 'n-1' });
	});
	assert.match(JSON.stringify(report.stories), /\{\\"tenant\\":\\"globex\\",\\"header/);
});
