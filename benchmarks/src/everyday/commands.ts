// The commands of a developer, beside those of a project on Fastify.
import assert from 'node:assert/strict';
import { type ChildProcess, execFile } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { stopped } from '../harness/child-process.ts';
import { type Contender, type Costs, costOf, meansOf, only } from '../harness/cost.ts';
import { endedChildrenUsOf } from '../harness/process-tree.ts';
import { OURS, type Session } from '../harness/survey.ts';
import { freePort } from '../load/ports.ts';
import { openScratch } from '../load/scratch.ts';
import { spawnWithUs } from '../load/spawn-with-us.ts';
import { commandRows as rows } from './rows.ts';

const POLL_MS = 20;
const LIMIT_MS = 60_000;
/** The time between two edits, in which a watcher finishes the work of the last one. */
const PAUSE_MS = 1_000;

const pathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const flotilla = pathOf('../../../packages/flotilla/bin/flotilla.js');

/** A command of Node that ends by itself. */
interface Command {
	readonly subject: string;
	readonly args: () => readonly string[];
	readonly cwd?: string;
	/** A part of its output. */
	readonly prints: string;
}

/** A project of one source file, under a watcher. */
class Project implements Contender, AsyncDisposable {
	readonly subject: string;
	readonly port: number;
	// Imports from below benchmarks/ find its packages. Git ignores the directory.
	readonly #directory = mkdtempDisposableSync(pathOf('../../.flotilla/project-'));
	readonly #source: string;
	readonly #args: readonly string[];
	#watcher: ChildProcess | undefined;
	#edits = 0;

	constructor(
		subject: string,
		{ source, port, args }: { source: string; port: number; args: readonly string[] },
	) {
		this.subject = subject;
		this.port = port;
		this.#source = readFileSync(pathOf(source), 'utf8');
		this.#args = [...args, String(port)];
		this.#write('package.json', '{ "name": "marks", "type": "module" }');
		this.#write('flotilla.config.ts', "export default { app: './app.ts' };");
		this.#write('app.ts', this.#source);
	}

	get directory(): string {
		return this.#directory.path;
	}

	get mark(): string {
		return `mark-${this.#edits}`;
	}

	ids = (): readonly number[] => [this.#watcher?.pid ?? 0];

	start(): void {
		this.#watcher = spawnWithUs([process.execPath, ...this.#args], {
			cwd: this.directory,
			stdio: 'ignore',
		});
	}

	edit(): void {
		this.#edits++;
		this.#write('app.ts', this.#source.replace('mark-0', this.mark));
	}

	/** Waits until the response comes from the current source. */
	async served(): Promise<void> {
		for (
			const endMs = performance.now() + LIMIT_MS;
			performance.now() < endMs;
			await sleep(POLL_MS)
		) {
			const text = await fetch(`http://127.0.0.1:${this.port}/v1/mark`)
				.then((response) => response.text())
				.catch(() => '');
			if (text === JSON.stringify({ mark: this.mark })) return;
		}
		throw new Error(`${this.subject} does not serve ${this.mark}`);
	}

	async stop(): Promise<void> {
		if (this.#watcher?.kill('SIGTERM')) await stopped(this.#watcher);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.stop();
		this.#directory.remove();
	}

	#write(name: string, text: string): void {
		writeFileSync(join(this.directory, name), text);
	}
}

export async function measureCommands(session: Session): Promise<void> {
	const { opened, record, wants, sized, isAlone } = session;
	const withPeer = <One>(ours: One, peer: One): readonly One[] => (isAlone ? [ours] : [ours, peer]);
	await record(rows.help, () =>
		commandCosts(
			withPeer(
				{ subject: OURS, args: () => [flotilla, '--help'], prints: 'flotilla' },
				{ subject: 'an empty Node', args: () => ['-e', '0'], prints: '' },
			),
			sized(5),
		),
	);
	await record(rows.create, async () => {
		const { directory: cwd } = (await openScratch(opened, false)).scratch;
		let projects = 0;
		const args = () => [flotilla, 'new', `app-${projects++}`, '--no-install'];
		return commandCosts([{ subject: OURS, args, cwd, prints: 'app-' }], 1);
	});
	if (![rows.start, rows.restart, rows.call].some(wants)) return;

	mkdirSync(pathOf('../../.flotilla'), { recursive: true });
	const ours = opened.use(
		new Project(OURS, {
			source: './marks/app.ts',
			port: await freePort(),
			args: [flotilla, 'dev', '--port'],
		}),
	);
	const peer = opened.use(
		new Project('Fastify', {
			source: '../peers/fastify-marks/server.ts',
			port: await freePort(),
			args: ['--watch', 'app.ts'],
		}),
	);
	const projects = withPeer(ours, peer);
	for (const project of projects) {
		project.start();
		await project.served();
	}
	await record(rows.start, () =>
		watcherCosts(projects, sized(2), async (project) => {
			await project.stop();
			project.start();
		}),
	);
	await record(rows.restart, () =>
		watcherCosts(projects, sized(5), async (project) => {
			await sleep(PAUSE_MS);
			project.edit();
		}),
	);
	const script = `fetch('http://127.0.0.1:${peer.port}/v1/mark').then((one) => one.text()).then(console.log)`;
	await record(rows.call, () =>
		commandCosts(
			withPeer<Command>(
				{
					subject: OURS,
					args: () => [flotilla, 'call', 'marks.get'],
					cwd: ours.directory,
					prints: ours.mark,
				},
				{ subject: 'fetch in Node', args: () => ['-e', script], prints: peer.mark },
			),
			sized(5),
		),
	);
}

/** Measures from each `cause` until the project serves its current source. */
async function watcherCosts(
	projects: readonly Project[],
	rounds: number,
	cause: (project: Project) => Promise<void>,
): Promise<Costs> {
	const costs = await meansOf(projects, rounds, async (project) => {
		await cause(project);
		return costOf(project, 1, () => project.served());
	});
	return only(costs, 'cpuMs', 'elapsedMs', 'rssMiB');
}

async function commandCosts(commands: readonly Command[], rounds: number): Promise<Costs> {
	const run = async ({ args, cwd, prints }: Command): Promise<void> => {
		const { stdout } = await promisify(execFile)(process.execPath, args(), {
			cwd,
			timeout: 2 * LIMIT_MS,
		});
		assert.ok(stdout.includes(prints), stdout);
	};
	for (const command of commands) await run(command);
	return meansOf(commands, rounds, async (command) => {
		const [startUs, startMs] = [endedChildrenUsOf(process.pid), performance.now()];
		await run(command);
		const cpuMs = (endedChildrenUsOf(process.pid) - startUs) / 1_000;
		return { cpuMs, elapsedMs: performance.now() - startMs };
	});
}
