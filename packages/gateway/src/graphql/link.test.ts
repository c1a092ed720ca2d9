import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service, stream } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type Gateway, gateway } from '../gateway.ts';
import { batchLink, link } from '../graphql-link.ts';
import { ask } from './testing-graphql.ts';

const auth = 'public';
const Book = z
	.object({ title: z.string(), author: z.int32(), editor: z.int32().optional() })
	.meta({ id: 'LinkedBook' });
type Book = z.infer<typeof Book>;
const Author = z
	.object({ id: z.int32(), name: z.string(), rival: z.int32() })
	.meta({ id: 'LinkedAuthor' });
type Author = z.infer<typeof Author>;

const Books = contract('books', {
	version: 1,
	queries: {
		list: {
			input: z.object({ count: z.int32() }),
			output: z.object({ items: z.array(Book) }),
			auth,
		},
		news: { output: stream(Book), auth },
	},
	commands: { rename: { input: Author, output: Book, auth, idempotent: true } },
});
const Authors = contract('authors', {
	version: 1,
	queries: {
		get: { input: z.object({ id: z.int32() }), output: Author, auth },
		secret: { input: z.object({ id: z.int32() }), output: Author, auth: 'staff' },
		many: {
			input: z.object({ ids: z.array(z.int32()).max(400) }),
			output: z.object({ items: z.array(Author) }),
			auth,
		},
	},
});

interface Library extends AsyncDisposable {
	readonly gateway: Pick<Parameters<typeof ask>[0], 'fetch'>;
	/** The authors that were asked for, level by level. */
	readonly levels: readonly (readonly number[])[];
	/** The keys of each call for many authors. */
	readonly batches: readonly (readonly number[])[];
}

/** Two services. The queries for the authors of one level return once all of them have been sent. */
async function openLibrary({ graphqlCost = 100_000, keyField = 'id' } = {}): Promise<Library> {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'library-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const levels: number[][] = [];
	const batches: number[][] = [];
	const names = new Map<number, string>();
	const books = service(Books, () => ({
		queries: {
			list: ({ count }) => ({
				items: Array.from({ length: count }, (_, index) => ({
					title: `${index}`,
					author: count > 100 ? index : index % 2,
				})),
			}),
			news: async function* () {
				yield { title: 'a', author: 1 };
				yield { title: 'b', author: 1 };
			},
		},
		commands: {
			rename: ({ id, name }) => {
				names.set(id, name);
				return { title: 'a', author: id };
			},
		},
	}));
	let level: Promise<void> | undefined;
	const authors = service(Authors, () => ({
		queries: {
			get: async ({ id }) => {
				if (level === undefined) {
					levels.push([]);
					level = new Promise((resolve) => {
						// Calls of one level arrive before anything else happens.
						setImmediate(() => setImmediate(resolve));
					});
					void level.then(() => {
						level = undefined;
					});
				}
				levels.at(-1)?.push(id);
				await level;
				return { id, name: names.get(id) ?? `name ${id}`, rival: id + 10 };
			},
			many: ({ ids }) => {
				batches.push(ids);
				// The author 7 is unknown.
				const known = ids.filter((id) => id !== 7).reverse();
				return {
					items: known.map((id) => ({ id, name: names.get(id) ?? `name ${id}`, rival: id + 1 })),
				};
			},
			secret: ({ id }) => ({ id, name: 'secret', rival: id }),
		},
	}));
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	const fleet = opened.use(await run(app('library', [books, authors]), { dataDir, host }));
	const byIds = { inputOf: (ids: number[]) => ({ ids }), list: 'items', keyField, keysMax: 400 };
	const server: Gateway = opened.use(
		await gateway(fleet, {
			port: 0,
			limits: { graphqlCost },
			graphql: {
				links: [
					link('LinkedBook.writer', Authors, 'get', ({ author }: Book) => ({ id: author })),
					link('LinkedBook.editedBy', Authors, 'get', ({ editor }: Book) =>
						editor === undefined ? undefined : { id: editor },
					),
					link('LinkedBook.secret', Authors, 'secret', ({ author }: Book) => ({ id: author })),
					link('LinkedAuthor.enemy', Authors, 'get', ({ rival }: Author) => ({ id: rival })),
					batchLink('LinkedBook.creator', Authors, 'many', {
						...byIds,
						keyOf: ({ author }: Book) => author,
					}),
					batchLink('LinkedAuthor.foe', Authors, 'many', {
						...byIds,
						keyOf: ({ rival }: Author) => rival,
					}),
				],
			},
		}),
	);
	const close = opened.move();
	return {
		gateway: { fetch: (path, init) => fetch(`${server.url}${path}`, init) },
		levels,
		batches,
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

test('a link joins two services; a level is asked together, and equal inputs once', async () => {
	await using library = await openLibrary();
	const query =
		'{ booksList(count: 4) { items { title writer { name enemy { name } } editedBy { name } } } }';
	const { data, errors } = await ask(library.gateway, query);
	assert.equal(errors, undefined);
	const book = (title: string, author: number): unknown => ({
		title,
		writer: { name: `name ${author}`, enemy: { name: `name ${author + 10}` } },
		editedBy: null,
	});
	const items = [book('0', 0), book('1', 1), book('2', 0), book('3', 1)];
	assert.deepEqual(data, { booksList: { items } });
	assert.deepEqual(library.levels, [
		[0, 1],
		[10, 11],
	]);
});

test('a link needs the scope of its query, and leaves the rest without it', async () => {
	await using library = await openLibrary();
	const { data, errors } = await ask(
		library.gateway,
		'{ booksList(count: 1) { items { title secret { name } } } }',
	);
	assert.deepEqual(data, { booksList: { items: [{ title: '0', secret: null }] } });
	assert.equal(errors?.[0]?.extensions.code, 'FLOTILLA_UNAUTHENTICATED');
});

test('a list of 1,000 items gets all its links, 50 calls at a time', async () => {
	await using library = await openLibrary();
	const query = '{ booksList(count: 1000) { items { writer { name } } } }';
	const items = Array.from({ length: 1_000 }, (_, id) => ({ writer: { name: `name ${id}` } }));
	assert.deepEqual(await ask(library.gateway, query), { data: { booksList: { items } } });
	assert.equal(library.levels.flat().length, 1_000);
	assert.equal(Math.max(...library.levels.map(({ length }) => length)), 50);
});

test('a request that has cost too much begins no further calls', async () => {
	await using library = await openLibrary({ graphqlCost: 10_000 });
	const { errors } = await ask(
		library.gateway,
		'{ booksList(count: 1000) { items { writer { id } } } }',
	);
	assert.deepEqual(
		errors?.map(({ extensions }) => extensions.code),
		['FLOTILLA_QUERY_TOO_LARGE'],
	);
	assert.ok(library.levels.flat().length <= 50);
});

test('a batch link asks for many keys in one call, and for each key once', async () => {
	await using library = await openLibrary();
	const query =
		'{ booksList(count: 1000) { items { creator { id foe { id } } again: creator { id } } } }';
	const items = Array.from({ length: 1_000 }, (_, id) =>
		id === 7
			? { creator: null, again: null }
			: { creator: { id, foe: id === 6 ? null : { id: id + 1 } }, again: { id } },
	);
	assert.deepEqual(await ask(library.gateway, query), { data: { booksList: { items } } });
	assert.deepEqual(
		library.batches.map(({ length }) => length),
		[400, 400, 200, 400, 400, 199],
	);
	const rename = (name: string): string =>
		`${name}: booksRename(id: 1, name: "${name}", rival: 0) { creator { name } }`;
	const { data } = await ask(library.gateway, `mutation { ${rename('b')} ${rename('c')} }`);
	assert.deepEqual(data, { b: { creator: { name: 'b' } }, c: { creator: { name: 'c' } } });
});

test('a batch link whose items lack the key field stops the start', async () => {
	await assert.rejects(openLibrary({ keyField: 'sku' }), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /LinkedBook.creator needs a list of objects with the field 'sku' in 'items'/,
	});
});

test('lists, aliases and links cannot multiply a response beyond its limit', async () => {
	await using library = await openLibrary({ graphqlCost: 5_000 });
	const aliases = (count: number, field: string): string =>
		Array.from({ length: count }, (_, index) => `a${index}: ${field}`).join(' ');
	const books = (fields: string): string => `{ booksList(count: 100) { items { ${fields} } } }`;
	assert.equal((await ask(library.gateway, books(aliases(25, 'title')))).errors, undefined);
	const long = 'x'.repeat(20_000);
	for (const [query, effect = 'none'] of [
		[books(aliases(50, 'title'))],
		[books(aliases(50, '__typename'))],
		[books(aliases(25, 'writer { name enemy { name } }'))],
		[books(aliases(50, 'secret { name }'))],
		[books(`${long}: title`)],
		[books(`${long}: editor`)],
		[books(`${long}: writer { name }`)],
		[`{ ${long}: booksList(count: 40) { items { secret { name } } } }`],
		[`{ __schema { types { fields { ${long}: name } } } }`],
		[
			`mutation { booksRename(id: 1, name: "${long}", rival: 0) { writer { ${aliases(50, 'name')} } } }`,
			'unknown',
		],
	] as const) {
		const response = await ask(library.gateway, query);
		const rejections = response.errors?.filter(({ message }) =>
			/costs more than 5000/.test(message),
		);
		assert.deepEqual(
			rejections?.map(({ extensions }) => extensions),
			[{ code: 'FLOTILLA_QUERY_TOO_LARGE', effect }],
			query.slice(0, 60),
		);
		assert.ok(JSON.stringify(response).length < 550_000);
	}
});

test('links below a mutation see what it has changed, and those of each event are resolved again', async () => {
	await using library = await openLibrary();
	const rename = (name: string): string =>
		`${name}: booksRename(id: 1, name: "${name}", rival: 0) { writer { name } }`;
	const { data } = await ask(library.gateway, `mutation { ${rename('b')} ${rename('c')} }`);
	assert.deepEqual(data, { b: { writer: { name: 'b' } }, c: { writer: { name: 'c' } } });
	const response = await library.gateway.fetch(
		`/graphql?query=${encodeURIComponent('subscription { booksNews { title writer { name } } }')}`,
	);
	assert.match(await response.text(), /"title":"b","writer":\{"name":"c"\}/);
	assert.deepEqual(library.levels, [[1], [1], [1], [1]]);
});

test('a wrong link does not compile', () => {
	const same = ({ author }: Book) => ({ id: author });
	const links = [
		link('LinkedAuthor.same', Authors, 'get', ({ id }) => ({ id })),
		// @ts-expect-error: the type has no such field.
		link('LinkedBook.writer', Authors, 'get', ({ writer }: Book) => ({ id: writer })),
		// @ts-expect-error: the query has another input.
		link('LinkedBook.writer', Authors, 'get', ({ author }: Book) => ({ author })),
		// @ts-expect-error: a stream has no single result.
		link('LinkedBook.news', Books, 'news', () => ({})),
		// @ts-expect-error: a command changes something.
		link('LinkedBook.writer', Books, 'rename', same),
	];
	assert.equal(links.length, 5);
});
