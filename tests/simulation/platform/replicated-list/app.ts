// The runtime of Raft and Paxos under the simplest state, with snapshots every few entries.
import assert from 'node:assert/strict';
import { type App, app, FlotillaError, service } from 'flotilla';
import type { Host, LogRecord } from 'flotilla/engine';
import { type FeatureFactory, feature } from 'flotilla/feature';
import { readWhole, writeWhole } from 'flotilla/run';
import { z } from 'zod';
import { replaceMember } from '../../../../packages/flotilla/src/features/consensus/administration.ts';
import { MemberNetwork } from '../../../../packages/flotilla/src/features/consensus/member-network.ts';
import type {
	LogEntry,
	Replica,
} from '../../../../packages/flotilla/src/features/consensus/replica.ts';
import { startReplica } from '../../../../packages/flotilla/src/features/consensus/start-replica.ts';
import { List } from '../../../../packages/flotilla/src/features/consensus/testing-list.ts';
import { readBytes } from '../../../../packages/flotilla/src/host/whole-file.ts';
import { Lists } from './contract.ts';

const Settings = z.object({ protocol: z.enum(['raft', 'paxos']), size: z.int() });
const directory = '/data/list';
const victim = 'lists-1';

class SlowList extends List {
	override async apply(entries: readonly LogEntry[]): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, 50 * Math.random() ** 8));
		super.apply(entries);
	}
}

// Each simulated process has its own copy of this module.
const state = new SlowList();
let settings: z.infer<typeof Settings> | undefined;
let replica: Replica;
let network: MemberNetwork;

const lists = service(Lists, { settings: Settings }, (environment) => {
	settings = environment.settings;
	return {
		queries: {
			async read() {
				await replica.read();
				return { member: network.member, items: [...state.items], restores: state.restores };
			},
		},
		commands: {
			async append({ item }) {
				// A batch may be half applied, but then `head` is old, and the proposal does not count.
				if (!state.items.includes(item))
					await replica.propose(Buffer.from(item), replica.head).decided;
			},
			async harm({ kind }) {
				const { member, host } = network;
				if (member !== victim) throw new FlotillaError('FLOTILLA_UNAVAILABLE', `Ask ${victim}.`);
				if ((await host.disk.list('/data'))?.includes(markerOf(kind))) return;
				await writeWhole(host.disk, '/data', 'harm', kind, 0o600);
				host.end('the scenario damages its directory');
			},
		},
	};
});

async function copyFiles(
	disk: Host['disk'],
	{ from, to }: Record<'from' | 'to', string>,
): Promise<void> {
	await disk.makeDirectory(to);
	for (const name of (await disk.list(to)) ?? []) await disk.remove(`${to}/${name}`);
	for (const name of (await disk.list(from)) ?? []) {
		await writeWhole(disk, to, name, await readBytes(disk, `${from}/${name}`), 0o600);
	}
}

async function damageFiles(disk: Host['disk'], kind: string): Promise<void> {
	for (const name of (await disk.list(directory)) ?? []) {
		if (kind === 'delete all files') await disk.remove(`${directory}/${name}`);
		else if (/^log-[\d-]+$/.test(name)) {
			const bytes = await readBytes(disk, `${directory}/${name}`);
			const at = Math.floor(Math.random() * bytes.length);
			await writeWhole(disk, directory, name, bytes.with(at, (bytes[at] ?? 0) ^ 4), 0o600);
		}
	}
}

/** Returns how the directory was damaged, if it ever was. */
async function harm({ disk }: Host): Promise<string | undefined> {
	const kind = await readWhole(disk, '/data', 'harm');
	if (kind === undefined) return readWhole(disk, '/data', 'harmed');
	if (kind === 'take a copy') await copyFiles(disk, { from: directory, to: '/data/copy' });
	else if (kind.startsWith('restore')) await copyFiles(disk, { from: '/data/copy', to: directory });
	else await damageFiles(disk, kind);
	// A snapshot of a volume leaves no trace in the directory.
	if (kind === 'restore volume') await disk.remove(`${directory}/witness.json`);
	await disk.syncDirectory(directory);
	await disk.rename('/data/harm', `/data/${markerOf(kind)}`);
	await disk.syncDirectory('/data');
	return readWhole(disk, '/data', 'harmed');
}

function markerOf(kind: string): string {
	return kind === 'take a copy' ? 'copied' : 'harmed';
}

/** Plays the operator, as long as this member waits with an empty directory. */
async function whileWaiting(replace: () => Promise<void>): Promise<void> {
	while (replica === undefined) {
		const report = await network.request(victim, 'report', '').catch(() => new Uint8Array());
		if (Buffer.from(report).includes('"founders":[]')) await replace();
		await new Promise((resolve) => setTimeout(resolve, 500));
	}
}

const member: FeatureFactory = ({ host, peers: { instance } }) => ({
	async start() {
		if (settings === undefined) return;
		const harmed = await harm(host);
		const write = (record: LogRecord): void => {
			host.logs.write(record);
			// Crashes, power losses and failed syncs must never look like damage, nor damage like a copy.
			const isExpected = /copy/.test(`${record.fields.error}`)
				? harmed?.startsWith('restore')
				: harmed;
			if (record.level === 'error' && !isExpected) setTimeout(() => assert.fail(record.message));
		};
		const names = Array.from({ length: settings.size }, (_, at) => `lists-${at + 1}`);
		const access = {
			host: { ...host, logs: { write, flush: () => host.logs.flush() } },
			members: Object.fromEntries(names.map((name) => [name, `${name}:7500`])),
			token: 'the token of the members',
		};
		network = await MemberNetwork.open({ ...access, member: instance });
		const replace = () =>
			replaceMember(access, { member: victim, by: victim, timeoutMs: 3_000 }).catch(() => {});
		if (harmed) void whileWaiting(replace);
		replica = await startReplica(network, {
			group: 'list',
			directory,
			state,
			protocol: settings.protocol,
			snapshotAfter: { entries: Math.random() < 0.5 ? 8 : 200, bytes: Infinity },
			tuning: { keptBytes: 200, messageBytes: 500, heartbeatMs: 150 },
		}).catch(async (error) => {
			if (/knows the member/.test(error.message)) await replace();
			throw error;
		});
	},
	async close() {
		await replica?.close();
		await network?.close();
	},
});

const listApp: App = app('lists', [lists], {
	features: [feature({ name: 'member', create: member })],
});
export default listApp;
