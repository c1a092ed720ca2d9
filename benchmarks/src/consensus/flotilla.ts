import assert from 'node:assert/strict';
import { nodeHost } from 'flotilla/engine';
import { inspectMembers } from 'flotilla/internal/replication';
import { run, staticRegistry } from 'flotilla/run';
import connect from 'postgres';
import type { Subject } from '../harness/subject.ts';
import { privateServers } from '../load/counted-postgres.ts';
import { freePorts } from '../load/ports.ts';
import { forkServer, type ServerChild } from '../load/server-child.ts';
import { Store, stores, token } from './store.ts';
import { firstSuccess, killLeader, names, value } from './writes.ts';

export interface Way {
	readonly command: 'put' | 'writeThree';
	readonly databases: 'raft' | 'sqlite' | 'postgres';
	/** Whether the callers use all members instead of the leader. */
	readonly isSpread?: boolean;
}

export async function open(
	directory: string,
	{ command, databases, isSpread }: Way,
): Promise<Subject<number>> {
	await using opening = new AsyncDisposableStack();
	const start = async (name: string, options: object): Promise<ServerChild> => {
		const option = JSON.stringify({ dataDir: `${directory}/${name}`, ...options });
		return opening.adopt(await forkServer(import.meta.resolve('./store.ts'), option), (one) =>
			one.kill(),
		);
	};
	const url = databases === 'postgres' ? await withStandby(opening) : undefined;
	const group = databases === 'raft' ? await startGroup(start) : undefined;
	const leader = await (group?.leader() ?? start('alone', { url }));
	const opened = opening.move();
	const clientOf = async (name: string, servers: readonly ServerChild[]) => {
		const registry = staticRegistry({
			store: servers.map(({ port }) => ({ host: '127.0.0.1', port })),
		});
		const options = { dataDir: `${directory}/${name}`, serve: [], transport: { token, registry } };
		return opened.use(await run(stores, { ...options, logLevel: 'error' })).client(Store);
	};
	const client = await clientOf('callers', group && isSpread ? group.servers : [leader]);
	return {
		operate: (key) => client[command]({ key, value }),
		isRight: (key, response) => response === key,
		handlerRuns: () => client.count(),
		...(group &&
			command === 'put' && {
				async observe() {
					const last = await group.leader();
					const rest = await clientOf(
						'rest',
						group.servers.filter((one) => one !== last),
					);
					let key = 0;
					return killLeader(last.id, () => rest.put({ key: --key, value }));
				},
			}),
		close: () => opened.disposeAsync(),
	};
}

async function startGroup(start: (name: string, options: object) => Promise<ServerChild>) {
	const ports = await freePorts(names.length);
	const members = Object.fromEntries(names.map((name, at) => [name, `127.0.0.1:${ports[at]}`]));
	const servers = await Promise.all(names.map((member) => start(member, { member, members })));
	const access = { host: nodeHost(), token, members };
	const find = async () =>
		servers[(await inspectMembers(access)).findIndex(({ role }) => role === 'leader')] ??
		assert.fail('no leader');
	return { servers, leader: () => firstSuccess(find) };
}

async function withStandby(opened: AsyncDisposableStack): Promise<string> {
	const servers = await privateServers(opened);
	const primary = await servers.start(['synchronous_standby_names=*']);
	await servers.follow(primary);
	const admin = connect(primary.url, { max: 1 });
	await firstSuccess(async () =>
		assert.ok((await admin`select 1 from pg_stat_replication where sync_state = 'sync'`).length),
	);
	await admin.end();
	return primary.url;
}
