import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { Database } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { freeAddresses } from '../consensus/testing-group.ts';
import { Member } from './member.ts';
import type { ReplicatedOptions } from './options.ts';
import { replicated } from './replicated.ts';

/** The members a, b and c in this process, with real ports and files. */
export class TestMembers implements AsyncDisposable {
	readonly host: Host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	readonly token = 'the token of this test';
	members: Record<string, string> = {};
	directory = '';
	#options: Partial<ReplicatedOptions> = {};
	readonly #running = new Map<string, Member>();

	static async start(options: Partial<ReplicatedOptions> = {}): Promise<TestMembers> {
		const group = new TestMembers();
		group.#options = options;
		group.members = await freeAddresses(['a', 'b', 'c']);
		group.directory = await mkdtemp(`${tmpdir()}/flotilla-replicated-`);
		await Promise.all(['a', 'b', 'c'].map((name) => group.start(name)));
		return group;
	}

	async start(name: string): Promise<void> {
		const { host, token, members } = this;
		const parts = {
			host,
			transport: { token },
			directory: `${this.directory}/${name}`,
			rerunShare: 0,
			limits: defaultLimits,
		};
		const member = await Member.listen(
			replicated({ ...this.#options, member: name, members }),
			parts,
		);
		this.#running.set(name, member);
		await member.join();
	}

	open(member: string, database: string): Promise<Database> {
		return (this.#running.get(member) as Member).open(database);
	}

	async stop(name: string): Promise<void> {
		await this.#running.get(name)?.close();
		this.#running.delete(name);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await Promise.all([...this.#running.keys()].map((name) => this.stop(name)));
		await rm(this.directory, { recursive: true });
	}
}
