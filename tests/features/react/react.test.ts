import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { type Api, ApiProvider, createApi, useApi, useLive } from '@flotilla/react';
import {
	dehydrate,
	environmentManager,
	HydrationBoundary,
	hydrate,
	keepPreviousData,
	onlineManager,
	QueryClient,
	QueryClientProvider,
	skipToken,
	useInfiniteQuery,
	useMutation,
	useQuery,
	useSuspenseInfiniteQuery,
	useSuspenseQuery,
} from '@tanstack/react-query';
import { createElement, useState } from 'react';
import { renderToString } from 'react-dom/server';
import { openTasks, Tasks } from '../client/testing-tasks.ts';
import { openPage } from './testing-page.ts';

const server = await openTasks();
after(() => server[Symbol.asyncDispose]());
const { baseUrl } = server;

beforeEach(() => {
	environmentManager.setIsServer(() => false);
	onlineManager.setOnline(true);
});

const add = (token: string, ...titles: string[]) =>
	server.as(token, async (tasks) => {
		for (const title of titles) await tasks.add({ title });
	});
const titlesOf = (token: string) =>
	server.as(token, async (tasks) => (await tasks.list({})).items.map(({ title }) => title));
const keysOf = (page: { sent: { headers: Headers }[] }) =>
	page.sent.map(({ headers }) => headers.get('idempotency-key'));
const useAdd = () => useMutation(useApi(Tasks).add.mutationOptions());

/** Loses the next response, and goes offline. */
function loseAndLeave(page: { onResponse: () => void }): void {
	page.onResponse = () => {
		page.onResponse = () => {};
		onlineManager.setOnline(false);
		throw new Error('lost');
	};
}

test('a query retries a lost response, but not a declared error, whose data is typed', async () => {
	using page = openPage(baseUrl, 'ada.errors', () => ({
		...useQuery(useApi(Tasks).get.queryOptions({ id: '7' })),
	}));
	loseAndLeave(page);
	await page.until(({ isPaused }) => isPaused);
	onlineManager.setOnline(true);
	const { error } = await page.until(({ isError }) => isError);
	assert.equal(error?.code === 'notFound' && error.data.id, '7');
	assert.equal(page.sent.length, 2);
});

test('a list loads page after page, a key invalidates it, and a skipped query sends nothing', async () => {
	await add('ada.pages', 'a', 'b', 'c');
	using page = openPage(baseUrl, 'ada.pages', () => {
		const tasks = useApi(Tasks);
		useQuery(tasks.get.queryOptions(skipToken));
		const list = useInfiniteQuery(tasks.list.infiniteQueryOptions({}));
		const titles = list.data?.pages
			.flatMap(({ items }) => items.map(({ title }) => title))
			.join('');
		return { ...list, titles, tasks };
	});
	const { fetchNextPage, tasks } = await page.until(({ titles }) => titles === 'ab');
	await fetchNextPage();
	await page.until(({ titles, hasNextPage }) => titles === 'abc' && !hasNextPage);
	await add('ada.pages', 'd');
	await page.queryClient.invalidateQueries({ queryKey: tasks.$key });
	await page.until(({ titles }) => titles === 'abcd');
	assert.equal(page.sent.length, 4);
	assert.equal((await page.queryClient.query(tasks.list.queryOptions({}))).items.length, 2);
	assert.equal(await page.queryClient.query(tasks.ping.queryOptions()), null);
});

test("another user or organization never sees the previous one's data, not even as a placeholder", async () => {
	await add('ada.one', 'of one');
	await add('ada.two', 'of two');
	using page = openPage(baseUrl, 'ada.one', () => {
		const options = useApi(Tasks).get.queryOptions({ id: '1' });
		const query = { ...options, staleTime: Infinity, placeholderData: keepPreviousData };
		return { title: useQuery(query).data?.title };
	});
	await page.until(({ title }) => title === 'of one');
	for (const token of ['ada.two', 'bob.two']) {
		page.results.length = 0;
		page.token = token;
		page.render();
		await page.until(({ title }) => title === 'of two');
		assert.deepEqual([...new Set(page.results.map(({ title }) => title))], [undefined, 'of two']);
	}
	// The entries of earlier viewers must not be filled with the current token.
	await page.queryClient.refetchQueries();
	const cached = page.queryClient.getQueriesData<{ title: string }>({});
	assert.deepEqual(
		cached.map(([, task]) => task?.title),
		['of one', 'of two', 'of two'],
	);
	assert.equal(page.sent.length, 4);
});

test('a token that arrives after its viewer has left is not used', async () => {
	const refresh = Promise.withResolvers<string>();
	using page = openPage(baseUrl, 'ada.refresh', () => useApi(Tasks));
	page.render({ token: () => refresh.promise });
	const pinged = page.queryClient.query((await page.until()).ping.queryOptions());
	page.token = 'bob.refresh';
	page.render();
	refresh.resolve(page.token);
	await assert.rejects(pinged, { code: 'FLOTILLA_CANCELLED', effect: 'none' });
	assert.equal(page.sent.length, 0);
});

test('a mutation keeps its idempotency key through a lost response, renders and an offline pause', async () => {
	using page = openPage(baseUrl, 'ada.once', useAdd);
	loseAndLeave(page);
	const input = { title: 'a' };
	const added = (await page.until()).mutateAsync(input);
	await page.until(({ isPaused }) => isPaused);
	page.render();
	// Another command with the same object is not a retry.
	const again = (await page.until()).mutateAsync(input);
	onlineManager.setOnline(true);
	assert.deepEqual([(await added).id, (await again).id], ['1', '2']);
	assert.deepEqual(await titlesOf('ada.once'), ['a', 'a']);
	assert.deepEqual([page.sent.length, new Set(keysOf(page)).size], [3, 2]);
});

test('a mutation shows a declared error at once, and gives up after four lost responses', async () => {
	using page = openPage(baseUrl, 'ada.lost', useAdd);
	(await page.until()).mutate({ title: 'taken' });
	const { error, mutateAsync } = await page.until(({ isError }) => isError);
	assert.equal(error?.code === 'taken' && error.data.title, 'taken');
	page.onResponse = () => assert.fail('lost');
	await assert.rejects(mutateAsync({ title: 'a' }), { effect: 'unknown' });
	assert.equal(page.sent.length, 1 + 4);
	assert.deepEqual(await titlesOf('ada.lost'), ['a']);
});

test('a paused mutation does not run as the next viewer, and reports whether it may have taken effect', async () => {
	using page = openPage(baseUrl, 'ada.left', useAdd);
	loseAndLeave(page);
	const sent = (await page.until()).mutateAsync({ title: 'a' });
	const unsent = (await page.until(({ isPaused }) => isPaused)).mutateAsync({ title: 'b' });
	page.token = 'bob.came';
	page.render();
	onlineManager.setOnline(true);
	await Promise.all([
		assert.rejects(sent, { code: 'FLOTILLA_CANCELLED', effect: 'unknown' }),
		assert.rejects(unsent, { code: 'FLOTILLA_CANCELLED', effect: 'none' }),
	]);
	assert.deepEqual([await titlesOf('ada.left'), await titlesOf('bob.came')], [['a'], []]);
});

test('a mutation that is restored after an attempt runs only with a key from its input', async () => {
	const options = { idempotencyKey: ({ title }: { title: string }) => title };
	using page = openPage(baseUrl, 'ada.reload', () =>
		useMutation(useApi(Tasks).add.mutationOptions(options)),
	);
	loseAndLeave(page);
	(await page.until()).mutate({ title: 'a' });
	await page.until(({ isPaused }) => isPaused);
	const stored = JSON.stringify(dehydrate(page.queryClient));
	page[Symbol.dispose]();
	onlineManager.setOnline(true);
	const restore = async (given?: typeof options) => {
		const viewer = { user: 'ada', organization: 'reload' };
		const tasks = createApi(Tasks, { viewer, baseUrl, token: () => 'ada.reload' });
		const client = new QueryClient({ defaultOptions: { mutations: { gcTime: Infinity } } });
		const defaults = tasks.add.mutationOptions(given);
		client.setMutationDefaults(defaults.mutationKey, defaults);
		hydrate(client, JSON.parse(stored));
		await client.resumePausedMutations();
		return client.getMutationCache().getAll()[0]?.state;
	};
	assert.match(String((await restore())?.error), /has lost the idempotency key/);
	assert.deepEqual((await restore(options))?.data, { id: '1', title: 'a' });
	assert.deepEqual(await titlesOf('ada.reload'), ['a']);
});

test('a live query opens one connection, resumes after a break, and closes with its viewer', async () => {
	await add('ada.live', 'a');
	await add('bob.other', 'x');
	const seen: string[] = [];
	using page = openPage(baseUrl, 'ada.live', () =>
		useLive(
			useApi(Tasks).changes,
			{},
			{
				reduce: (titles: string | undefined, { data }) => (titles ?? '') + data.title,
				onValue: ({ data }) => seen.push(data.title),
			},
		),
	);
	await page.until(({ data }) => data === 'a');
	page.sent[0]?.cut();
	const broken = await page.until(({ status }) => status === 'reconnecting');
	assert.deepEqual([broken.data, broken.error?.code], ['a', 'FLOTILLA_CONNECTION_LOST']);
	await page.until(({ status, error }) => status === 'live' && error === null);
	await add('ada.live', 'b');
	await page.until(({ data }) => data === 'ab');
	page.results.length = 0;
	page.token = 'bob.other';
	page.render();
	await page.until(({ data }) => data === 'x');
	assert.ok(page.results.every(({ data }) => data === undefined || data === 'x'));
	assert.deepEqual(seen, ['a', 'b', 'x']);
	assert.deepEqual(
		page.sent.map(({ signal }) => signal.aborted),
		[true, true, false],
	);
});

test('a live query without `resume` folds from the start again, and follows its input', async () => {
	let values = 0;
	using page = openPage(baseUrl, 'ada.watch', () => {
		const [id, setId] = useState<string>();
		const live = useLive(useApi(Tasks).watch, id === undefined ? skipToken : { id }, {
			reduce: (all: string | undefined, value) => (all ?? '') + value,
			onValue: () => values++,
		});
		return { ...live, id, setId, values };
	});
	const { setId } = await page.until(({ status }) => status === 'idle');
	setId('a');
	await page.until(({ data }) => data === 'a1a2');
	page.sent[0]?.cut();
	assert.equal((await page.until(({ values }) => values === 4)).data, 'a1a2');
	setId('short');
	const { data, restart } = await page.until(({ status }) => status === 'ended');
	assert.equal(data, 'short1short2');
	assert.ok(!page.results.some(({ id, data }) => id === 'short' && data?.startsWith('a')));
	restart();
	await page.until(({ values }) => values === 8);
	setId('missing');
	const { error } = await page.until(({ status }) => status === 'failed');
	assert.equal(error?.code === 'notFound' && error.data.id, 'missing');
});

function Page() {
	const { get, list, watch } = useApi(Tasks);
	const one = useQuery(get.queryOptions({ id: '1' })).data?.title;
	const pages = useInfiniteQuery(list.infiniteQueryOptions({})).data?.pages.length;
	return `${one} ${pages} ${useLive(watch, { id: 'a' }).status}`;
}

test('a server prefetches and renders, and only the same viewer gets the hydrated data', async () => {
	environmentManager.setIsServer(() => true);
	await add('ada.server', 'a');
	const viewer = { user: 'ada', organization: 'server' };
	const tasks = createApi(Tasks, { viewer, baseUrl, token: () => 'ada.server' });
	const prefetched = new QueryClient();
	await prefetched.query(tasks.get.queryOptions({ id: '1' }));
	await prefetched.infiniteQuery(tasks.list.infiniteQueryOptions({}));
	const state = JSON.parse(JSON.stringify(dehydrate(prefetched)));
	const render = (user: string) =>
		renderToString(
			createElement(
				QueryClientProvider,
				{ client: new QueryClient() },
				createElement(
					ApiProvider,
					{ viewer: { ...viewer, user }, baseUrl: 'https://public.invalid' },
					createElement(HydrationBoundary, { state }, createElement(Page)),
				),
			),
		);
	assert.equal(render('ada'), 'a 1 connecting');
	assert.equal(render('bob'), 'undefined undefined connecting');
});

test('a missing provider is rejected', () => {
	assert.throws(() => renderToString(createElement(Page)), /needs an <ApiProvider>/);
});

/** Only the compiler checks this. */
export function useTypes(tasks: Api<typeof Tasks>): void {
	useSuspenseQuery(tasks.get.queryOptions({ id: 'a' })).data.title satisfies string;
	useSuspenseInfiniteQuery(tasks.list.infiniteQueryOptions({})).data.pages[0]?.items;
	useLive(tasks.watch, { id: 'a' }).data satisfies string | undefined;
	// @ts-expect-error An id is a string.
	tasks.get.queryOptions({ id: 1 });
	// @ts-expect-error An id is a string.
	useLive(tasks.watch, { id: 1 });
	// @ts-expect-error The query has no pages.
	tasks.get.infiniteQueryOptions;
	// @ts-expect-error The query has no route.
	tasks.hidden;
	// @ts-expect-error The title is missing.
	useAdd().mutate({});
	// @ts-expect-error The command does not declare this error.
	useAdd().error?.code === 'notFound';
}
