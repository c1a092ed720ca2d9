// Work that repeats for each part of a value passes every other test, and shows only with large values. These tests compare
// the counts at one size with those at ten times that size.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { Session } from 'node:inspector/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StatementSync } from 'node:sqlite';
import { after, type TestContext, test } from 'node:test';
import type { CrdtSet } from 'flotilla/crdt';

// V8 counts only in the functions that it compiles after the coverage has started.
const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });

const { gateway } = await import('@flotilla/gateway');
const { app, contract, service } = await import('flotilla');
const { crdts, mapOf, set } = await import('flotilla/crdt');
const { aggregate } = await import('flotilla/event-sourcing');
const { run } = await import('flotilla/run');
const { z } = await import('zod');

const Count = z.object({ count: z.int() });
const Item = z.object({ name: z.string() }).meta({ id: 'Item' });
const Items = z.object({ items: z.array(Item).max(1_000) });
const itemsOf = (count: number) => Array.from({ length: count }, (_, at) => ({ name: `n${at}` }));

const Large = contract('large', {
	version: 1,
	commands: {
		enqueue: { input: Count },
		later: {},
		fanOut: { input: Count },
		largeStep: { input: Count },
		fill: { input: Count },
	},
	queries: {
		history: { input: Count, output: z.int() },
		accepts: { input: Items, output: z.boolean(), auth: 'public' },
	},
});

const List = aggregate('list', {
	state: Items,
	initial: { items: [] },
	events: { added: Items },
	evolve: { added: (list, { items }) => ({ items: [...list.items, ...items] }) },
});

let tagsOf: (key: string) => CrdtSet;
const options = { migrations: [], needs: { large: Large }, aggregates: [List], uses: [crdts] };
const large = service(Large, options, ({ crdt, read, saga, tx }) => {
	tagsOf = crdt('tags', mapOf(set)).at;
	return {
		commands: {
			enqueue: ({ count }) =>
				tx((t) => {
					for (let at = 0; at < count; at++) t.enqueue.large.later(undefined, { delayMs: 1e9 });
				}),
			later: () => tx(() => {}),
			fanOut: ({ count }) =>
				saga(async (s) => {
					await Promise.all(itemsOf(count).map(({ name }) => s.step(name, () => {})));
				}),
			largeStep: ({ count }) =>
				saga(async (s) => {
					await s.step('load', () => ({ items: itemsOf(count) }), { output: Items });
				}),
			fill: ({ count }) =>
				tx(async (t) => {
					const events = [count, 1].map((length) => ({ added: { items: itemsOf(length) } }));
					await List.change(t, `${count}`, () => events);
				}),
		},
		queries: {
			history: ({ count }) =>
				read(async (t) => (await List.history(t, `${count}`, { after: 1 })).length),
			accepts: () => true,
		},
	};
});

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const dataDir = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-large-'))).path;
const limits = { admissionDelayMs: Infinity };
const fleet = opened.use(await run(app('large', [large]), { dataDir, logLevel: 'error', limits }));
const server = opened.use(await gateway(fleet, { port: 0, graphql: true }));
const client = fleet.client(Large);

type Work = (count: number) => Promise<unknown>;

/** How often the functions with a matching `FILE NAME` and their blocks run. */
async function stepsIn(place: RegExp, work: () => Promise<unknown>): Promise<number> {
	await session.post('Profiler.takePreciseCoverage');
	await work();
	const { result } = await session.post('Profiler.takePreciseCoverage');
	return result
		.flatMap(({ url, functions }) =>
			functions.filter(({ functionName }) => place.test(`${url} ${functionName}`)),
		)
		.flatMap(({ ranges }) => ranges)
		.reduce((sum, { count }) => sum + count, 0);
}

/** Checks the factor by which the count grows from 10 to 100 parts. */
async function assertGrowth(
	t: TestContext,
	most: number,
	countAt: (count: number) => Promise<number>,
) {
	await countAt(1);
	const [small, tenfold] = [await countAt(10), await countAt(100)];
	t.diagnostic(`${small} → ${tenfold}`);
	assert.ok(small > 0 && tenfold <= most * small, `the count grows from ${small} to ${tenfold}`);
}

const steps = (place: RegExp, work: Work) => (count: number) => stepsIn(place, () => work(count));

test('the statement for ten times as many jobs takes at most ten times the steps to build', (t) =>
	assertGrowth(
		t,
		10,
		steps(/statements\/sql\.ts sqlOf/, (count) => client.enqueue({ count })),
	));

// Binding takes time in the square of their number.
test('SQLite gets no more numbered parameters in one statement for more jobs', (t) =>
	assertGrowth(t, 1, async (count) => {
		const run = t.mock.method(StatementSync.prototype, 'run');
		await client.enqueue({ count });
		run.mock.restore();
		const texts = run.mock.calls.map((call) => (call.this as StatementSync).sourceSQL);
		// Background work runs short statements too.
		return Math.max(32, ...texts.map((text) => text.match(/\?\d/g)?.length ?? 0));
	}));

test('concurrent steps of a saga begin with one write of the journal', (t) =>
	assertGrowth(
		t,
		1,
		steps(/sagas\/runner\/record\.ts write$/, (count) => client.fanOut({ count })),
	));

test('reading the result of a step does not look for a declared error in each of its parts', (t) =>
	assertGrowth(t, 1, async (count) => {
		const parse = t.mock.method(JSON, 'parse');
		await client.largeStep({ count });
		parse.mock.restore();
		const revived = parse.mock.calls.filter(({ arguments: [, reviver] }) => reviver !== undefined);
		return revived.reduce((length, { arguments: [text] }) => length + text.length, 1);
	}));

test('a change of a set serializes the changed element, not the set', (t) =>
	assertGrowth(t, 1.2, async (count) => {
		const tags = tagsOf(`${count}`);
		await Promise.all(itemsOf(count).map(({ name }) => tags.add(name)));
		const stringify = t.mock.method(JSON, 'stringify');
		const added = tags.add('new');
		stringify.mock.restore();
		await added;
		return stringify.mock.calls.reduce((length, { result = '' }) => length + result.length, 0);
	}));

test('the history of an aggregate makes paths only for the parts that have changed', (t) =>
	assertGrowth(t, 1, async (count) => {
		await client.fill({ count });
		return stepsIn(/ pointerSegment$/, () => client.history({ count }));
	}));

test('GraphQL inspects the type of the items of an input once, not for each item', (t) =>
	assertGrowth(
		t,
		1,
		steps(/graphql\/input\.ts readerOf$/, async (count) => {
			const items = itemsOf(count);
			const query = 'query($items: [ItemInput!]!) { largeAccepts(items: $items) }';
			const response = await fetch(`${server.url}/graphql`, {
				method: 'POST',
				headers: { 'content-type': 'application/json' },
				body: JSON.stringify({ query, variables: { items } }),
			});
			assert.deepEqual(await response.json(), { data: { largeAccepts: true } });
		}),
	));
