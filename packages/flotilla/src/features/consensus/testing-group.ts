import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Host } from '../../host/host.ts';
import type { LogRecord } from '../../host/logs.ts';
import { nodeHost } from '../../node/node-host.ts';
import { utf8 } from './bytes.ts';
import { MemberNetwork } from './member-network.ts';
import type { MemberOptions, Replica, ReplicaOptions } from './replica.ts';
import { startReplica } from './start-replica.ts';
import { List } from './testing-list.ts';

type Options = Partial<ReplicaOptions & MemberOptions>;

interface Running {
	readonly network: MemberNetwork;
	readonly replica: Replica;
	readonly state: List;
}

export async function until<T>(find: () => T | Promise<T>, everyMs = 10): Promise<NonNullable<T>> {
	for (;;) {
		const found = await find();
		if (found) return found;
		await setTimeout(everyMs);
	}
}

export async function freeAddresses(names: readonly string[]): Promise<Record<string, string>> {
	// Outgoing connections take ports of 127.0.0.1, also that of a member which is down.
	const host =
		process.platform === 'linux'
			? `127.1.${(process.pid >> 8) & 255}.${process.pid & 255}`
			: '127.0.0.1';
	const { network } = nodeHost();
	const open = await Promise.all(names.map(() => network.listen({ host, port: 0 }, () => {})));
	await Promise.all(open.map((listener) => listener.close()));
	return Object.fromEntries(names.map((name, at) => [name, `${host}:${open[at]?.address.port}`]));
}

/** The members a, b and c in this process, with real ports and files. */
export class TestGroup {
	readonly token = 'the token of this test';
	readonly logged: LogRecord[] = [];
	readonly host: Host = {
		...nodeHost(),
		logs: { write: (record) => void this.logged.push(record), flush: async () => {} },
	};
	readonly running: Map<string, Running> = new Map();
	members: Record<string, string> = {};
	directory = '';
	#options: Options = {};

	static async prepare(t: TestContext, options: Options = {}): Promise<TestGroup> {
		const group = new TestGroup();
		group.#options = { signal: t.signal, ...options };
		group.members = await freeAddresses(['a', 'b', 'c']);
		group.directory = await mkdtemp(`${tmpdir()}/flotilla-members-`);
		t.after(async () => {
			await group.stop(...group.running.keys());
			await rm(group.directory, { recursive: true });
		});
		return group;
	}

	async startAll(): Promise<void> {
		await Promise.all(Object.keys(this.members).map((member) => this.start(member)));
	}

	async start(member: string, given: Options = {}): Promise<Running> {
		const { host, token, members } = this;
		const network = await MemberNetwork.open({ host, token, members, member, ...given });
		const state = new List();
		const tuning = { keptBytes: 1, electionMs: 300 };
		const usual = { group: 'list', directory: `${this.directory}/${member}`, state, tuning };
		try {
			const replica = await startReplica(network, { ...usual, ...this.#options, ...given });
			this.running.set(member, { network, replica, state });
			return { network, replica, state };
		} catch (error) {
			await network.close();
			throw error;
		}
	}

	async stop(...members: readonly string[]): Promise<void> {
		for (const member of members) {
			await this.running.get(member)?.replica.close();
			await this.running.get(member)?.network.close();
			this.running.delete(member);
		}
	}

	writer(): Promise<Running> {
		return until(() => [...this.running.values()].find(({ replica }) => replica.status.isWriter));
	}

	/** Appends each item once, even if the leader changes. */
	async append(...items: readonly string[]): Promise<void> {
		for (const item of items) {
			await until(async () => {
				const { replica, state } = await this.writer();
				if (state.items.includes(item)) return true;
				return replica.propose(utf8(item), replica.head).decided.catch(() => false);
			});
		}
	}

	read(member: string): Promise<readonly string[]> {
		const { replica, state } = this.running.get(member) as Running;
		return until(() =>
			replica.read().then(
				() => state.items,
				() => undefined,
			),
		);
	}
}
