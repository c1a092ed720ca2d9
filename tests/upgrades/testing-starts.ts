import assert from 'node:assert/strict';
import { globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { app, contract, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { replicated } from 'flotilla/replication';
import { type RunOptions, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { freeAddresses } from '../../packages/flotilla/src/features/consensus/testing-group.ts';

const Count = z.object({ count: z.int() });
const Counts = z.object({ rows: z.int(), shared: z.int() });
const migrations = [
	{
		name: '0001',
		sql: 'create table counts (count bigint primary key); insert into counts values (0)',
	},
];
const token = 'a secret of the tests';

const contractOf = (name: string) =>
	contract(name, { version: 1, commands: { add: { output: Counts } } });

/** Counts its calls twice: in its database, and in a CRDT. */
function counting(name: string) {
	return service(contractOf(name), { migrations, uses: [crdts] }, ({ tx, crdt }) => {
		const calls = crdt('calls', counter);
		return {
			commands: {
				add: async () => {
					await calls.add(1);
					const shared = calls.get();
					return tx(async (t) => {
						const { count } = await t.one(Count)`update counts set count = count + 1 returning *`;
						return { rows: count, shared };
					});
				},
			},
		};
	});
}

export interface StartOptions extends Pick<RunOptions, 'databases' | 'serve'> {
	readonly app?: string;
	readonly services?: readonly string[];
	/** The name of a process that shares the app's directory, as under `flotilla up`. */
	readonly process?: string;
	/** Its directory in `.flotilla`; that of the app by default. */
	readonly directory?: string;
}

/** A project with the app `desk` and its services `notes` and `tags`. */
export class Project {
	readonly root: string;
	#members: Readonly<Record<string, string>> | undefined;

	constructor(directory: string) {
		this.root = join(directory, '.flotilla');
	}

	/** Starts the app, calls `notes` or else the first service, and stops. @returns The number of calls so far. */
	async start(options: StartOptions = {}): Promise<number> {
		await using fleet = await this.#run(options);
		const [first = ''] = options.serve ?? options.services ?? ['notes'];
		const { rows, shared } = await fleet.client(contractOf(first)).add();
		assert.ok(shared >= rows, 'the CRDT was left behind');
		return rows;
	}

	/** Like `start`, with three members. */
	async startGroup(options: StartOptions = {}): Promise<number> {
		this.#members ??= await freeAddresses(['a', 'b', 'c']);
		const members = this.#members;
		const start = (member: string) =>
			this.#run({ ...options, process: member, databases: replicated({ member, members }) });
		const fleets = await Promise.all([start('a'), start('b'), start('c')]);
		try {
			return (await fleets[0].client(contractOf(options.services?.[0] ?? 'notes')).add()).rows;
		} finally {
			await Promise.all(fleets.map((fleet) => fleet.close()));
		}
	}

	#run({
		app: name = 'desk',
		services = ['notes', 'tags'],
		process,
		directory,
		...options
	}: StartOptions) {
		const appDir = join(this.root, name);
		const dataDir = join(this.root, directory ?? (process ? `${name}-${process}` : name));
		const isMember = options.databases !== undefined && 'members' in options.databases;
		return run(app(name, services.map(counting)), {
			...options,
			dataDir,
			...(process && { appDir }),
			...(options.serve && { transport: { token, registry: staticRegistry({}) } }),
			...(isMember && { transport: { token } }),
			operations: false,
			logLevel: 'error',
		});
	}

	remove(pattern: string): void {
		for (const name of globSync(pattern, { cwd: this.root }))
			rmSync(join(this.root, name), { recursive: true });
	}

	/** Leaves the directories as versions without records wrote them. */
	makeOld(): void {
		this.remove('**/*.storage.json');
		for (const file of globSync(`${this.root}/**/flotilla.json`)) {
			const { app, instance } = JSON.parse(readFileSync(file, 'utf8'));
			const databases = globSync('*.sqlite', { cwd: dirname(file) }).map((name) =>
				name.replace('.sqlite', ''),
			);
			writeFileSync(file, JSON.stringify({ format: 1, app, instance, databases }));
		}
	}

	/** The names and contents of all files. */
	content(): Readonly<Record<string, string>> {
		const read = (path: string) => (statSync(path).isFile() ? readFileSync(path, 'latin1') : '');
		return Object.fromEntries(globSync(`${this.root}/**`).map((path) => [path, read(path)]));
	}
}

type Step = (project: Project) => Promise<unknown>;

/** Two starts. The second serves the data of the first, or is rejected and changes nothing. */
export interface Pair {
	readonly first: Step;
	readonly second: Step;
	/** The message of the rejection; absent if the second start serves the same data. */
	readonly rejection?: RegExp;
	/** The remedy that the rejection names, after which the second start begins with this count. */
	readonly remedy?: readonly [action: (project: Project) => unknown, count: number];
}

export async function checkPair({ first, second, rejection, remedy }: Pair): Promise<void> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-starts-'));
	const project = new Project(directory.path);
	await first(project);
	if (rejection === undefined) return assert.equal(await second(project), 2);
	const before = project.content();
	await assert.rejects(second(project), { code: /^FLOTILLA_DATA/, message: rejection });
	assert.deepEqual(project.content(), before);
	if (remedy === undefined) return;
	await remedy[0](project);
	assert.equal(await second(project), remedy[1]);
}

export const start =
	(options?: StartOptions): Step =>
	(project) =>
		project.start(options);

/** Runs steps one after the other, and returns the result of the last. */
export const steps =
	(...all: readonly ((project: Project) => unknown)[]): Step =>
	async (project) => {
		let result: unknown;
		for (const step of all) result = await step(project);
		return result;
	};

export const old = (project: Project): void => project.makeOld();
export const removing =
	(pattern: string) =>
	(project: Project): void =>
		project.remove(pattern);
