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
import { link } from '../graphql-link.ts';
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
	},
});

interface Library extends AsyncDisposable {
	readonly gateway: Pick<Parameters<typeof ask>[0], 'fetch'>;
	/** The authors that were asked for, level by level. */
	readonly levels: readonly (readonly number[])[];
}

/** Two services. The queries for the authors of one level return once all of them have been sent. */
async function openLibrary(): Promise<Library> {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'library-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const levels: number[][] = [];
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
			secret: ({ id }) => ({ id, name: 'secret', rival: id }),
		},
	}));
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	const fleet = opened.use(await run(app('library', [books, authors]), { dataDir, host }));
	const server: Gateway = opened.use(
		await gateway(fleet, {
			port: 0,
			limits: { graphqlValues: 5_000 },
			graphql: {
				links: [
					link('LinkedBook.writer', Authors, 'get', ({ author }: Book) => ({ id: author })),
					link('LinkedBook.editedBy', Authors, 'get', ({ editor }: Book) =>
						editor === undefined ? undefined : { id: editor },
					),
					link('LinkedBook.secret', Authors, 'secret', ({ author }: Book) => ({ id: author })),
					link('LinkedAuthor.enemy', Authors, 'get', ({ rival }: Author) => ({ id: rival })),
				],
			},
		}),
	);
	const close = opened.move();
	return {
		gateway: { fetch: (path, init) => fetch(`${server.url}${path}`, init) },
		levels,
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

test('a request makes at most 200 queries for its links', async () => {
	await using library = await openLibrary();
	const query = '{ booksList(count: 201) { items { writer { name } } } }';
	const { errors } = await ask(library.gateway, query);
	assert.deepEqual(
		errors?.map(({ path, extensions }) => [path?.[2], extensions.code]),
		[[200, 'FLOTILLA_QUERY_TOO_LARGE']],
	);
	assert.equal(library.levels.flat().length, 200);
});

test('lists, aliases and links cannot multiply a response beyond its limit', async () => {
	await using library = await openLibrary();
	const aliases = (count: number, field: string): string =>
		Array.from({ length: count }, (_, index) => `a${index}: ${field}`).join(' ');
	const books = (fields: string): string => `{ booksList(count: 100) { items { ${fields} } } }`;
	assert.equal((await ask(library.gateway, books(aliases(45, 'title')))).errors, undefined);
	const long = 'x'.repeat(20_000);
	for (const [query, effect = 'none'] of [
		[books(aliases(50, 'title'))],
		[books(aliases(50, '__typename'))],
		[books(aliases(25, 'writer { name enemy { name } }'))],
		[books(aliases(50, 'secret { name }'))],
		[books(`${long}: title`)],
		[`{ __schema { types { fields { ${long}: name } } } }`],
		[
			`mutation { booksRename(id: 1, name: "${long}", rival: 0) { writer { ${aliases(50, 'name')} } } }`,
			'unknown',
		],
	] as const) {
		const response = await ask(library.gateway, query);
		const rejections = response.errors?.filter(({ message }) =>
			/more than 5000 values/.test(message),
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
