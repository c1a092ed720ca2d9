import { fork } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { asking } from '../harness/child-process.ts';
import { byCallers, inTurns, only, together } from '../harness/cost.ts';
import { nodeFlags } from '../harness/node-flags.ts';
import { OURS, type Session, type SurveyRow } from '../harness/survey.ts';
import type { DatabaseOptions } from '../load/private-database.ts';
import { kill } from '../load/spawn-with-us.ts';
import { compiledNestjs } from '../peers/compile-nestjs.ts';
import type { ClientCalls } from './client-process.ts';
import {
	articles,
	details,
	exportAll,
	get,
	insert,
	list,
	type Operation,
	publish,
	sell,
	shipments,
	upload,
} from './operations.ts';
import { distantRows, pooledRows, storeRows as rows } from './rows.ts';
import { type RunningStore, startStore } from './running-store.ts';
import { measureStreams } from './streams.ts';

const flotilla = { subject: OURS, module: import.meta.resolve('./store/flotilla.ts') };
const fastify = {
	subject: 'Fastify',
	module: import.meta.resolve('../peers/fastify-store/server.ts'),
};
const nestjs = { subject: 'NestJS', module: compiledNestjs('nestjs-store/server.js') };

/** The numbers of operations in a full run. */
interface Load {
	readonly warmUp: number;
	readonly operations: number;
	readonly callers?: number;
}

export async function measureStores(session: Session): Promise<void> {
	const { record, sized } = session;
	const { stores, measure } = await start(session, [fastify, nestjs]);
	await record(rows.memory, async () => only(await together(stores, 1, async () => {}), 'rssMiB'));
	await measure(rows.firstGets, get('items'), { warmUp: 0, operations: 300 });
	await measure(rows.firstPosts, sell(), { warmUp: 0, operations: 300 });
	const rareGet = byCallers(1, (store: RunningStore) =>
		Promise.all([get('items')(store), sleep(200)]),
	);
	await record(rows.rareGets, () => together(stores, sized(40), rareGet));
	await measure(rows.get, get('items'), { warmUp: 4_000, operations: 2_000 });
	await measure(rows.busyGets, get('items'), { warmUp: 2_000, operations: 5_000, callers: 16 });
	await measure(rows.twoStatements, details, { warmUp: 1_000, operations: 1_200 });
	await measure(rows.shortList, list('items', 100), { warmUp: 400, operations: 500 });
	await measure(rows.longList, list('items', 5_000), { warmUp: 30, operations: 150 });
	await measure(rows.drizzleGet, get('drizzle'), { warmUp: 2_000, operations: 1_200 });
	await measure(rows.drizzleShortList, list('drizzle', 100), { warmUp: 150, operations: 400 });
	await measure(rows.drizzleLongList, list('drizzle', 5_000), { warmUp: 30, operations: 100 });
	await measure(rows.shipments, shipments, { warmUp: 40, operations: 80 });
	await measure(rows.articles, articles, { warmUp: 40, operations: 80 });
	await measure(rows.post, sell(), { warmUp: 1_500, operations: 700 });
	await measure(rows.keyedPost, sell({ hasKey: true }), { warmUp: 300, operations: 600 });
	await measure(rows.busyPosts, sell(), { warmUp: 1_200, operations: 2_400, callers: 16 });
	await measure(rows.articlePost, publish, { warmUp: 400, operations: 500 });
	await measure(rows.loop, insert('loop', 10_000), { warmUp: 1, operations: 2 });
	await measure(rows.unnest, insert('unnest', 10_000), { warmUp: 2, operations: 8 });
	await measure(rows.megabyte, upload, { warmUp: 30, operations: 120 });
	await measure(rows.export, exportAll, { warmUp: 2, operations: 6 });
	await measureClients(session, stores[0]?.port ?? 0);
	await record(rows.idle, async () => {
		await sleep(sized(8_000));
		return together(stores, sized(6), (_, seconds) => sleep(seconds * 1_000));
	});
	await measureStreams(session, stores, rows);
}

export async function measurePooledStores(session: Session): Promise<void> {
	const { stores, measure } = await start(session, [fastify], { isPooled: true });
	await measure(pooledRows.get, get('items'), { warmUp: 3_000, operations: 1_500 });
	await measureStreams(session, stores, pooledRows);
}

export async function measureDistantStores(session: Session): Promise<void> {
	const { measure } = await start(session, [fastify], { distanceMs: 1 });
	await measure(distantRows.post, sell(), { warmUp: 400, operations: 200 });
}

/** Starts the service on Flotilla, which comes first, and on these peers. */
async function start(
	session: Session,
	peers: readonly (typeof flotilla)[],
	options: DatabaseOptions = {},
) {
	const stores: RunningStore[] = [];
	for (const server of session.isAlone ? [flotilla] : [flotilla, ...peers]) {
		stores.push(await startStore(session.opened, server, options));
	}
	const measure = (row: SurveyRow, operate: Operation, load: Load) =>
		session.record(row, async () => {
			const costs = await inTurns(
				stores,
				session.turns(load),
				byCallers(load.callers ?? 1, operate),
			);
			for (const store of stores) await store.prove();
			return costs;
		});
	return { stores, measure };
}

async function measureClients(
	{ wants, record, turns, isAlone }: Session,
	port: number,
): Promise<void> {
	if (!wants(rows.clientGet) && !wants(rows.clientList)) return;
	await using opened = new AsyncDisposableStack();
	const clientOf = (subject: string, kind: 'typed' | 'fetch') => {
		const file = new URL('./client-process.ts', import.meta.url);
		const execArgv = [...process.execArgv, ...nodeFlags];
		const child = opened.adopt(fork(file, [`http://127.0.0.1:${port}`, kind], { execArgv }), kill);
		return { subject, ids: () => [child.pid ?? 0], ask: asking<ClientCalls>(child) };
	};
	const clients = [
		clientOf(OURS, 'typed'),
		...(isAlone ? [] : [clientOf('fetch and Zod', 'fetch')]),
	];
	await record(rows.clientGet, () =>
		inTurns(clients, turns({ warmUp: 1_500, operations: 1_200 }), ({ ask }, count) =>
			ask('get', count),
		),
	);
	await record(rows.clientList, () =>
		inTurns(clients, turns({ warmUp: 6, operations: 20 }), ({ ask }, count) => ask('list', count)),
	);
}
