import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service, stream } from 'flotilla';
import { projection } from 'flotilla/projections';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';
import { callerOf } from './testing-bank.ts';
import { Shards, withoutPostgres } from './testing-shards.ts';

const Letter = z.object({ key: z.string(), letter: z.string() });
const Token = z.object({ token: z.string() });
const Words = contract('words', {
	version: 1,
	commands: { add: { input: Letter, output: Token, auth: 'user' } },
	events: { added: { data: Letter, key: 'key' } },
});
const Word = z.object({ tenant: z.string(), word: z.string() });
const Reports = contract('reports', {
	version: 1,
	queries: {
		words: { input: Token, output: z.array(Word) },
		follow: { input: Token.partial(), output: stream(Word.extend(Token.shape)) },
	},
});

const words = service(Words, { migrations: [], sharded: byTenant() }, ({ tx }) => ({
	commands: {
		add: (letter) =>
			tx((t) => {
				t.emit.added(letter);
				return { token: t.token() };
			}),
	},
}));

/** The letters of each tenant in the order in which they were applied. */
const spelled = projection('spelled', {
	version: 1,
	tables: { words: { columns: 'tenant text primary key, word text not null' } },
	from: { words: Words },
	on: {
		words: {
			added: ({ letter }, { t, tables, tenant }) => t.run`
				insert into ${tables.words} as words values (${tenant}, ${letter})
				on conflict (tenant) do update set word = words.word || excluded.word`,
		},
	},
});

const reports = service(
	Reports,
	{ needs: { words: Words }, migrations: [], projections: [spelled] },
	({ read, call }) => ({
		queries: {
			words: ({ token }) =>
				read((t) => t.all(Word)`select * from ${spelled.tables.words} order by tenant`, {
					after: token,
				}),
			async *follow({ token: after }) {
				const from = after === undefined ? 'start' : { token: after };
				for await (const { data, tenant = '', token } of call.words.events({
					from,
					allTenants: true,
				}))
					yield { tenant, word: data.letter, token };
			},
		},
	}),
);

/** It never runs, so each move copies all events for it. */
const sleeper = service(
	contract('sleeper', { version: 1 }),
	{ needs: { words: Words }, migrations: [] },
	() => ({}),
);

const emitting = app('words', [words, sleeper]);

for (const isOwn of [true, false]) {
	const reading = isOwn
		? app('words', [words, reports])
		: app('reports', [reports], { external: [Words] });
	const name = `readers of ${isOwn ? 'the same' : 'another'} app get each event of all shards once, in the order of its key`;
	test(name, { skip: withoutPostgres }, async () => {
		await using shards = new Shards(3);
		const serve = ['words'];
		const home = await shards.start(emitting, { serve });
		await (await shards.start(emitting, { serve, shard: 2 })).ready();
		const add = (tenant: string, letter: string) =>
			home.client(Words, callerOf(tenant)).add({ key: 'key', letter });
		// A reader that takes the logs in any fixed order would misspell one of the two.
		const routes = { acme: [2, 1, 2, 1], globex: [1, 2, 1, 2] };
		let last = { token: '' };
		for (const [tenant, route] of Object.entries(routes)) {
			for (const [index, shard] of route.entries()) {
				await shards.move(emitting, tenant, shard);
				last = await add(tenant, 'abcd'[index] as string);
			}
		}

		const client = (await shards.start(reading, { serve: ['reports'] })).client(Reports);
		const take = async (count: number, token?: string) => {
			const items = [];
			for await (const item of client.follow({ token })) if (items.push(item) === count) break;
			return items;
		};
		const wordOf = (items: readonly z.infer<typeof Word>[], tenant: string) =>
			items.flatMap((item) => (item.tenant === tenant ? item.word : [])).join('');
		const all = await take(8);
		for (const [index, { token }] of all.slice(0, -1).entries()) {
			const resumed = [...all.slice(0, index + 1), ...(await take(7 - index, token))];
			assert.deepEqual([wordOf(resumed, 'acme'), wordOf(resumed, 'globex')], ['abcd', 'abcd']);
		}
		assert.match(last.token, /^words#2:/);
		assert.equal(wordOf(await client.words(last), 'globex'), 'abcd');
		const { token } = all.at(-1) ?? last;
		assert.equal(wordOf(await client.words({ token }), 'acme'), 'abcd');

		// A shard joins while they read.
		const live = take(1, token);
		await (await shards.start(emitting, { serve, shard: 3 })).ready();
		await shards.move(emitting, 'acme', 3);
		assert.equal(wordOf(await client.words(await add('acme', 'e')), 'acme'), 'abcde');
		assert.equal(wordOf(await live, 'acme'), 'e');
		for (const wrong of [`${token},${token}`, 'words#2:0', 'words:0,words#9:0'])
			await assert.rejects(take(1, wrong), { code: 'FLOTILLA_POSITION_INVALID' });
	});
}
