import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const Id = z.object({ id: z.string() });
const Named = Id.extend({ name: z.string().optional() });
const People = contract('people', {
	version: 1,
	commands: { name: { input: Named }, forget: { input: Id } },
	queries: { get: { input: Id, output: z.string() } },
	events: { forgotten: { data: Id, key: 'id', erases: true } },
});
const Person = aggregate('person', {
	state: z.object({ name: z.string() }),
	initial: { name: '' },
	events: { named: { data: Named, personal: { of: 'id', fields: ['name'] } } },
	evolve: { named: (_, { name = 'nobody' }) => ({ name }) },
});
const people = service(People, { migrations: [], aggregates: [Person] }, ({ tx, read }) => ({
	commands: {
		name: (named) => tx(async (t) => void (await Person.change(t, named.id, () => [{ named }]))),
		forget: (person) => tx((t) => t.emit.forgotten(person)),
	},
	queries: { get: ({ id }) => read(async (t) => (await Person.at(t, id)).state.name) },
}));

async function start(opened: AsyncDisposableStack, directory: string, name: string) {
	const dataDir = join(directory, name);
	const fleet = opened.use(await run(app('people', [people]), { dataDir, logLevel: 'error' }));
	return {
		client: fleet.client(People),
		clientOf: (subject: string) =>
			fleet.client(People, { principal: { subject, issuer: 'test', scopes: [] } }),
		events: (...args: string[]) => flotilla(directory, 'events', ...args, '--data', dataDir),
	};
}

test('an operator shows a stream, and verifies the log after an erasure and after a forgery', async () => {
	await inDirectory({}, async (directory) => {
		await using opened = new AsyncDisposableStack();
		const { client, events } = await start(opened, directory, 'data');
		for (const name of ['Ada', 'Bea']) await client.name({ id: 'a', name });
		assert.match(
			(await events('show', 'person/a')).stdout,
			/^2 .*Z +named +people@1\/name +\/name "Ada" → "Bea"$/m,
		);
		assert.match(
			(await events('show', 'person/a', '--at', '1')).stdout,
			/at version 1:\n{\n +"name": "Ada"/,
		);
		assert.match(
			(await events('show', 'person/a', '--at', '2001-01-01')).stderr,
			/has no events at 2001/,
		);
		const { head } = JSON.parse((await events('verify', '--json')).stdout);
		await client.forget({ id: 'a' });
		assert.equal(
			(await events('verify', '--head', head)).stdout,
			`people: 2 events, intact. Head: ${head}\n`,
		);
		using file = new DatabaseSync(join(directory, 'data/people.sqlite'));
		file.exec('update flotilla_log set emitted_at_ms = 0 where version = 1');
		const { code, stdout } = await events('verify', '--head', head.replace(':2:', ':1:'));
		assert.equal(code, 1);
		assert.match(
			stdout,
			/Version 1 of person\/a, at position 1, does not match.*\n.*given head.\n.*damaged/,
		);
	});
});

test('an import checks each line, may be repeated, and brings no erased person back', async () => {
	await inDirectory({}, async (directory) => {
		await using opened = new AsyncDisposableStack();
		const [source, target] = [
			await start(opened, directory, 'source'),
			await start(opened, directory, 'target'),
		];
		const long = 'x'.repeat(300_000);
		// Some readers of lines take this character for an end.
		const author = source.clientOf('a\u2028b');
		for (const [id, name] of Object.entries({ a: 'Ada', b: long, c: 'Cyd' }))
			await author.name({ id, name });
		await target.client.forget({ id: 'c' });
		const names = () => Promise.all(['a', 'b', 'c'].map((id) => target.client.get({ id })));
		const importing = async (text: string) => {
			await writeFile(join(directory, 'events.jsonl'), text);
			const { stdout, stderr } = await target.events('import', 'people', 'events.jsonl');
			return stdout + stderr;
		};
		const { stdout: keyless } = await source.events('export', 'people');
		assert.match(
			await importing(keyless.replace('person/b', 'person/z')),
			/after 0 events.* person\/z does not match its hash/,
		);
		assert.match(await importing(keyless.slice(0, 2_000)), /not an event/);
		assert.deepEqual(await names(), ['', '', '']);
		assert.match(await importing(keyless), /got 3 events, and had 0/);
		assert.deepEqual(await names(), ['nobody', 'nobody', 'nobody']);
		assert.match(
			await importing((await source.events('export', 'people', '--keys')).stdout),
			/got 0 events, and had 3/,
		);
		assert.deepEqual(await names(), ['Ada', long, 'nobody']);
		for (const { client } of [source, target]) await client.name({ id: 'a', name: 'Bea' });
		assert.match(
			await importing((await source.events('export', 'people')).stdout),
			/Version 2 of person\/a is another event/,
		);
	});
});

test('a caller cannot add or hide a line of the shown history', async () => {
	await inDirectory({}, async (directory) => {
		await using opened = new AsyncDisposableStack();
		const { clientOf, events } = await start(opened, directory, 'data');
		await clientOf('eve\u001b[2K\n2').name({ id: 'a' });
		assert.match((await events('show', 'person/a')).stdout, / eve\\u001b\[2K\\u000a2 /);
	});
});
