import { type ChildProcess, execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type Address, nodeHost } from 'flotilla/engine';
import { inspectMembers } from 'flotilla/internal/replication';
import { freePort } from '../../../benchmarks/src/load/ports.ts';
import { until } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { linkTo } from '../../features/locks/testing-servers.ts';

export const token = 'the token of these members';

/** Members as processes. Each reaches each other one through a link that can be cut; clients come directly. */
export class MemberProcesses implements AsyncDisposable {
	readonly directory = mkdtempSync(`${tmpdir()}/flotilla-members-`);
	names: readonly string[] = ['a', 'b', 'c'];
	log = '';
	readonly #ports = new Map<string, number>();
	readonly #links = new Map<string, Awaited<ReturnType<typeof linkTo>>>();
	readonly #children = new Map<string, ChildProcess>();

	async addressOf(member: string): Promise<string> {
		return `127.0.0.1:${await this.#port(member)}`;
	}

	async transportOf(member: string): Promise<Address> {
		return { host: '127.0.0.1', port: await this.#port(`transport of ${member}`) };
	}

	async start(member: string): Promise<void> {
		const members = { [member]: await this.addressOf(member) };
		for (const other of this.names.filter((name) => name !== member)) {
			const link = this.#links.get(member + other) ?? (await linkTo(await this.#port(other)));
			this.#links.set(member + other, link);
			members[other] = `127.0.0.1:${link.port}`;
		}
		const transport = { token, listen: await this.transportOf(member) };
		const options = JSON.stringify({
			member,
			members,
			transport,
			dataDir: `${this.directory}/${member}`,
		});
		const child = fork(new URL('./member-process.ts', import.meta.url), [options], {
			execArgv: ['--conditions=flotilla-src'],
			silent: true,
		});
		child.stderr?.on('data', (text) => {
			this.log += `${member}: ${text}`;
		});
		this.#children.set(member, child);
	}

	/** Waits until all members vote, and returns the leader. */
	async leader(signal: AbortSignal): Promise<string> {
		const members: Record<string, string> = {};
		for (const name of this.names) members[name] = await this.addressOf(name);
		const access = { host: nodeHost(), token, members };
		return until(async () => {
			signal.throwIfAborted();
			const [first, second] = (await inspectMembers(access)).filter(
				({ role }) => role !== 'follower',
			);
			return first?.role === 'leader' && second === undefined ? first.name : undefined;
		}, 200);
	}

	signal(member: string, signal: NodeJS.Signals): void {
		this.#children.get(member)?.kill(signal);
	}

	async ended(member: string): Promise<void> {
		const child = this.#children.get(member);
		if (child?.exitCode === null && child.signalCode === null) await once(child, 'exit');
	}

	kill(member: string): Promise<void> {
		this.signal(member, 'SIGKILL');
		return this.ended(member);
	}

	cut(member: string, isCut: boolean): void {
		for (const [ends, link] of this.#links) if (ends.includes(member)) link.cut(isCut);
	}

	/** The kernel rejects every further write of the process to a file. */
	fillDisk(member: string): void {
		execFileSync('prlimit', [`--pid=${this.#children.get(member)?.pid}`, '--fsize=0:']);
	}

	flipBit(member: string): void {
		for (const path of globSync(`${this.directory}/${member}/replicated/log/log-*[0-9]`)) {
			const bytes = readFileSync(path);
			const at = bytes.length >> 1;
			writeFileSync(path, bytes.with(at, bytes.readUint8(at) ^ 16));
		}
	}

	async [Symbol.asyncDispose](): Promise<void> {
		for (const member of this.#children.keys()) await this.kill(member);
		for (const link of this.#links.values()) link[Symbol.dispose]();
		rmSync(this.directory, { recursive: true });
	}

	async #port(name: string): Promise<number> {
		while (!this.#ports.has(name)) {
			const port = await freePort();
			if (![...this.#ports.values()].includes(port)) this.#ports.set(name, port);
		}
		return this.#ports.get(name) as number;
	}
}
