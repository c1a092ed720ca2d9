import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { connectTo } from '@flotilla/server/admin';
import { adminClient, ProcessesAdmin } from 'flotilla/admin';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';

/** The app of `testing-app.ts`, in some way to run. */
export interface Running {
	/** The ports of its gateways. */
	readonly ports: readonly number[];
	/** The instances of the service `desk`. */
	readonly instances: number;
	readonly data: string;
	readonly isInMesh: boolean;
}

let sent = 0;

/** Each request has a new connection, so that all instances get some. */
async function send({ ports }: Running, route: string, input?: object, key: string = randomUUID()) {
	const [method, path] = route.split(' ');
	const headers = {
		...(method === 'POST' && { 'idempotency-key': key }),
		...(input && { 'content-type': 'application/json' }),
	};
	const port = ports[sent++ % ports.length];
	const asked = request({ host: '127.0.0.1', port, method, path, headers, agent: false });
	const [response] = (await once(asked.end(JSON.stringify(input)), 'response')) as [
		IncomingMessage,
	];
	return JSON.parse((await text(response)) || '{}');
}

const CALLERS = [1, 2, 3];

/** Asserts that concurrent callers each get another number. */
async function assertNumbered(call: (caller: number) => Promise<{ count: number }>) {
	const results = await Promise.all(CALLERS.map(call));
	assert.deepEqual(
		results.toSorted((a, b) => a.count - b.count),
		CALLERS.map((count) => ({ count })),
	);
}

const order = (app: Running) =>
	assertNumbered((caller) =>
		send(app, 'POST /v1/orders', undefined, `the-order-of-the-caller-${caller}`),
	);

const counts =
	(path: string, count = CALLERS.length) =>
	(app: Running) =>
		eventually(async () => assert.deepEqual(await send(app, `GET /v1/${path}`), { count }));

/** A check for each feature. Later ones build on the orders of the first. */
export const features: Readonly<Record<string, (app: Running) => Promise<void>>> = {
	aggregates: order,
	'idempotency keys': order,
	events: counts('notes/event'),
	jobs: counts('notes/job'),
	sagas: counts('notes/saga'),
	projections: counts('projected'),
	'`atomic`': async (app) => {
		assert.equal((await send(app, 'POST /v1/both', { fails: true })).code, 'failed');
		assert.deepEqual(await send(app, 'POST /v1/both', { fails: false }), {});
		await counts('notes/atomic', 1)(app);
	},
	locks: (app) => assertNumbered(() => send(app, 'POST /v1/tickets')),
	CRDTs: async (app) => {
		await send(app, 'POST /v1/visits');
		const countOf = new Map<string, number>();
		await eventually(async () => {
			// An instance that was slow in the earlier checks gets no calls for seconds, unless the others are slower.
			const done = [...countOf.keys()].filter((instance) => countOf.get(instance) === 1);
			for (const { count, instance } of await Promise.all(
				CALLERS.map(() => send(app, `GET /v1/visits?slow=${done}`)),
			)) {
				countOf.set(instance, count);
			}
			assert.deepEqual([...countOf.values()], Array(app.instances).fill(1));
		});
	},
	GraphQL: async (app) => {
		const response = await send(app, 'POST /graphql', { query: '{ archiveProjected { count } }' });
		assert.deepEqual(response, { data: { archiveProjected: { count: 3 } } });
	},
	'gRPC methods (by Connect)': async (app) => {
		assert.equal(Number((await send(app, 'POST /archive.v1.Archive/Projected', {})).count), 3);
	},
	'the operator API': async ({ data, instances }) => {
		const { items, failures } = await adminClient(ProcessesAdmin, connectTo({ data })).list({});
		assert.deepEqual(failures, []);
		assert.equal(items.filter(({ serves }) => serves.includes('desk@1')).length, instances);
	},
	'the rules of a mesh': async (app) => {
		assert.equal(
			(await send(app, 'GET /v1/secret')).code,
			app.isInMesh ? 'FLOTILLA_FORBIDDEN' : undefined,
		);
	},
};
