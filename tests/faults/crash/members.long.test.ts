import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Client, isFlotillaError } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { MemberProcesses, token } from './member-processes.ts';
import registers, { Registers } from './registers.ts';

/** Clients that each call one member, and their history in the format of `flotilla verify`. */
class Load implements AsyncDisposable {
	readonly events: object[] = [{ format: 'flotilla-history', version: 1, model: 'kv' }];
	readonly #appended = new Map<string, number>();
	readonly #clients: Promise<void>[] = [];
	#calls = 0;
	#failures = 0;
	#isOver = false;

	add(member: string, client: Client<typeof Registers>): void {
		// A separate reader still asks a deposed leader while the writer waits.
		const repeat = async (kind: 'append' | 'get'): Promise<void> => {
			for (; !this.#isOver; await sleep(100)) {
				const isDone = await this.#call(client, kind, this.#key);
				if (isDone && kind === 'append') this.#appended.set(member, this.#count(member) + 1);
				if (!isDone) await sleep(300);
			}
		};
		this.#clients.push(repeat('append'), repeat('get'));
	}

	/** Resolves when each of these members has acknowledged further writes. */
	async advances(members: readonly string[], signal: AbortSignal): Promise<void> {
		const goals = members.map((member) => [member, this.#count(member) + 4] as const);
		for (const [member, goal] of goals)
			while (this.#count(member) < goal) await sleep(20, 0, { signal });
	}

	async readAll(client: Client<typeof Registers>, signal: AbortSignal): Promise<void> {
		for (let key = this.#key; key >= 0; key--)
			while (!(await this.#call(client, 'get', key))) signal.throwIfAborted();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.#isOver = true;
		await Promise.all(this.#clients);
	}

	/** Changes after a few unknown outcomes, each of which multiplies the work of the checker. */
	get #key(): number {
		return this.#failures >> 1;
	}

	#count(member: string): number {
		return this.#appended.get(member) ?? 0;
	}

	async #call(client: Client<typeof Registers>, kind: 'append' | 'get', number: number) {
		const process = this.#calls++;
		const [key, value] = [`${number}`, `${process},`];
		this.events.push({ process, call: { kind, key, ...(kind === 'append' && { value }) } });
		try {
			const result = await (kind === 'get' ? client.get({ key }) : client.append({ key, value }));
			this.events.push({ process, return: result ?? null });
			return true;
		} catch (error) {
			if (!isFlotillaError(error)) throw error;
			if (error.effect !== 'none') this.#failures++;
			this.events.push({ process, [error.effect === 'none' ? 'failed' : 'unknown']: true });
			return false;
		}
	}
}

/** Each harms the writer, and returns its repair. */
function faultsOf(group: MemberProcesses): ((writer: string) => Promise<() => unknown>)[] {
	return [
		async (writer) => {
			await group.kill(writer);
			return () => group.start(writer);
		},
		async (writer) => {
			group.signal(writer, 'SIGSTOP');
			return () => group.signal(writer, 'SIGCONT');
		},
		async (writer) => {
			group.cut(writer, true);
			return () => group.cut(writer, false);
		},
		async (writer) => {
			group.fillDisk(writer);
			await group.ended(writer);
			return () => group.start(writer);
		},
	];
}

async function allAtOnce(group: MemberProcesses, writer: string): Promise<void> {
	const [second = '', third = ''] = group.names.filter((name) => name !== writer);
	group.signal(writer, 'SIGSTOP');
	group.cut(writer, true);
	group.fillDisk(second);
	await group.kill(third);
	group.flipBit(third);
	await group.start(third);
	await sleep(1_500);
	group.signal(writer, 'SIGCONT');
	await sleep(500);
	group.cut(writer, false);
	await group.ended(second);
	await group.start(second);
}

async function flotilla(cwd: string, ...args: readonly string[]): Promise<string> {
	const command = [
		'--conditions=flotilla-src',
		`${import.meta.dirname}/../../../packages/flotilla/bin/flotilla.js`,
		...args,
	];
	const env = { ...process.env, FLOTILLA_FLEET_TOKEN: token };
	return (await promisify(execFile)(process.execPath, command, { cwd, env })).stdout;
}

const options = { skip: process.platform !== 'linux' && 'prlimit needs Linux', timeout: 400_000 };

test(
	'three processes stay linearizable through kills, pauses, cuts, full disks, a flipped bit and a replacement',
	options,
	async (t) => {
		const { signal } = t;
		const opened = new AsyncDisposableStack();
		const group = opened.use(new MemberProcesses());
		const load = new Load();
		t.after(async () => {
			if (!t.passed) t.diagnostic(group.log.slice(-10_000));
			await Promise.all([load[Symbol.asyncDispose](), opened.disposeAsync()]);
		});
		const add = async (member: string) => {
			await group.start(member);
			const transport = {
				token,
				registry: staticRegistry({ registers: [await group.transportOf(member)] }),
			};
			const dataDir = `${group.directory}/client-${member}`;
			const fleet = opened.use(
				await run(registers, { dataDir, serve: [], transport, logLevel: 'error' }),
			);
			load.add(member, fleet.client(Registers));
			return fleet.client(Registers);
		};
		const healed = () => load.advances(group.names, signal).then(() => group.leader(signal));
		for (const member of group.names) await add(member);
		for (const fault of faultsOf(group)) {
			const writer = await healed();
			const repair = await fault(writer);
			await load.advances(
				group.names.filter((name) => name !== writer),
				signal,
			);
			await repair();
		}
		await allAtOnce(group, await healed());
		await healed();
		assert.match(group.log, /the process ends, because/);
		assert.match(group.log, /the log is damaged/);

		await group.kill('c');
		group.names = ['a', 'b', 'd'];
		const successor = await add('d');
		const [a, d] = [`a=${await group.addressOf('a')}`, `d=${await group.addressOf('d')}`];
		const shown = await flotilla(
			group.directory,
			'members',
			'replace',
			'c',
			'--by',
			d,
			'--members',
			a,
		);
		assert.match(shown, /^MEMBER.*\na .*\nb .*\nd +\S+ +(follower|leader).*\n$/);
		await group.kill('a');
		await load.advances(['b', 'd'], signal);
		await load.readAll(successor, signal);

		writeFileSync(`${group.directory}/history.json`, JSON.stringify(load.events));
		t.diagnostic(shown + (await flotilla(group.directory, 'verify', 'history.json')));
	},
);
