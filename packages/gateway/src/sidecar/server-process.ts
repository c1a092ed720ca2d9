import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import type { Readable } from 'node:stream';
import { FlotillaError } from 'flotilla';
import { backoffMs, type FeatureParts } from 'flotilla/feature';
import { bareMessage } from 'flotilla/internal';
import { sidecarLimits } from './limits.ts';

/** One start of a server. */
interface Start {
	readonly variables: Readonly<Record<string, string>>;
	/** Rejects unless the server is healthy. */
	readonly check: () => Promise<void>;
	readonly onHealthy: () => void;
	readonly onEnd: () => void;
}

export interface ServerProcessParts {
	/** The name of the service. */
	readonly name: string;
	readonly command: readonly string[];
	readonly directory: string | URL | undefined;
	readonly clock: FeatureParts['host']['clock'];
	readonly log: (level: 'info' | 'warn', message: string, fields?: object) => void;
	readonly prepare: () => Promise<Start>;
}

interface Running {
	readonly child: ChildProcess;
	/** Resolves with the way in which it has ended. */
	readonly ended: Promise<string>;
	readonly check: Start['check'];
	/** The value of `ended`, once it has one. */
	end?: string;
}

const START_POLL_MS = 50;
const RESTART_FIRST_MS = 100;
const KEPT_LINES = 20;

/** Runs the command of a server, and starts it again when it ends or stops passing its health check. */
export class ServerProcess {
	readonly #parts: ServerProcessParts;
	/** Ends the current pause. */
	#interrupt: ((reason: string) => void) | undefined;
	#isClosed = false;
	#current: Running | undefined;
	#supervising: Promise<void> | undefined;

	constructor(parts: ServerProcessParts) {
		this.#parts = parts;
	}

	/**
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: the server has ended, or has not become healthy;
	 *   `FLOTILLA_CONFIGURATION`: its program or its directory is missing.
	 */
	async start(): Promise<void> {
		const first = await this.#launch();
		this.#supervising = this.#parts.clock.detach(() => this.#supervise(first));
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#interrupt?.('this process is stopping.');
		await this.#supervising;
		const { child, ended } = this.#current ?? {};
		if (child === undefined) return;
		signalGroup(child, 'SIGTERM');
		const late = this.#parts.clock.setTimer(sidecarLimits.stopMs, () =>
			signalGroup(child, 'SIGKILL'),
		);
		await ended;
		late.cancel();
	}

	async #supervise(first: Running): Promise<void> {
		const { log } = this.#parts;
		let running: Running | undefined = first;
		for (let failures = 1; ; failures++) {
			if (running !== undefined) {
				const { reason, passedChecks } = await this.#watch(running);
				if (this.#isClosed) return;
				if (passedChecks > 0) failures = 1;
				log('warn', 'the server has ended, and starts again', { reason });
			}
			await this.#pause(backoffMs(failures, RESTART_FIRST_MS, sidecarLimits.restartMaxMs));
			if (this.#isClosed) return;
			running = await this.#launch().catch((error) => {
				if (!this.#isClosed) log('warn', 'the server did not start', { error: String(error) });
				return undefined;
			});
		}
	}

	async #watch(running: Running) {
		const { child, ended, check } = running;
		for (let [failed, passedChecks] = [0, 0]; ;) {
			const reason = await this.#pause(sidecarLimits.checkMs, running);
			if (reason !== undefined) return { reason, passedChecks };
			try {
				await check();
				[failed, passedChecks] = [0, passedChecks + 1];
			} catch (error) {
				if (++failed < sidecarLimits.failedChecks) continue;
				signalGroup(child, 'SIGKILL');
				await ended;
				return { reason: String(error), passedChecks };
			}
		}
	}

	async #launch(): Promise<Running> {
		const { name, command, directory = process.cwd(), prepare } = this.#parts;
		const failure = `The server of '${name}' did not start with \`${command.join(' ')}\`:`;
		// `spawn` would report it like a missing program.
		if (!(await stat(directory).catch(() => undefined))?.isDirectory())
			throw new FlotillaError(
				'FLOTILLA_CONFIGURATION',
				`${failure} '${directory}' is no directory.`,
			);
		const { variables, check, onHealthy, onEnd } = await prepare();
		const lines: string[] = [];
		const { child, ended } = this.#spawn(variables, lines);
		const running: Running = { child, check, ended };
		void ended.then((reason) => {
			onEnd();
			running.end = reason;
			this.#interrupt?.(reason);
		});
		this.#current = running;
		const reason = await this.#awaitHealth(running);
		if (reason === undefined) {
			onHealthy();
			return running;
		}
		signalGroup(child, 'SIGKILL');
		await ended;
		const code = child.pid === undefined ? 'FLOTILLA_CONFIGURATION' : 'FLOTILLA_UNAVAILABLE';
		throw new FlotillaError(code, [`${failure} ${reason}`, ...lines].join('\n'));
	}

	/** Resolves with the reason if the server does not become healthy. Logs each new problem of a slow start. */
	async #awaitHealth(running: Running): Promise<string | undefined> {
		const { clock, log } = this.#parts;
		const { startMs, quietStartMs } = sidecarLimits;
		const beganMs = clock.monotonicMs();
		const logged = new Set<string>();
		for (;;) {
			const problem = await running.check().then(() => undefined, bareMessage);
			if (problem === undefined || running.end !== undefined) return running.end;
			const waitedMs = clock.monotonicMs() - beganMs;
			if (waitedMs > startMs) return problem;
			if (waitedMs >= quietStartMs && !logged.has(problem)) {
				logged.add(problem);
				const remedy = `It must listen at HOST and PORT, and pass this check without a token within ${startMs / 1_000} s.`;
				log('warn', 'the start waits for the server', { problem, remedy });
			}
			const reason = await this.#pause(START_POLL_MS, running);
			if (reason !== undefined) return reason;
		}
	}

	/** @param lines Gets the last lines of its output. */
	#spawn(variables: Start['variables'], lines: string[]): Omit<Running, 'check'> {
		const { command, directory, log } = this.#parts;
		const [file = '', ...args] = command;
		// With the secrets of the fleet, the server could call as anybody.
		const inherited = Object.entries(process.env).filter(([name]) => !/^FLOTILLA_/.test(name));
		// In its own group, because Ctrl-C must not end it before the calls in flight.
		const child = spawn(file, args, {
			cwd: directory,
			env: { ...Object.fromEntries(inherited), ...variables },
			stdio: ['ignore', 'pipe', 'pipe'],
			detached: true,
		});
		for (const output of [child.stdout, child.stderr]) {
			onLines(output as Readable, (line) => {
				if (lines.push(line) > KEPT_LINES) lines.shift();
				log('info', line);
			});
		}
		if (child.pid !== undefined) killWithUs(child);
		const ended = new Promise<string>((resolve) => {
			child.once('error', (error) => resolve(spawnProblemOf(error, file, directory)));
			child.once('close', (code, signal) => resolve(`it ended with ${signal ?? `code ${code}`}.`));
		});
		return { child, ended };
	}

	/** Resolves with `undefined` after the time, unless the server ends or this closes before. */
	async #pause(ms: number, running?: Running): Promise<string | undefined> {
		if (this.#isClosed) return 'this process is stopping.';
		if (running?.end !== undefined) return running.end;
		const { promise, resolve } = Promise.withResolvers<string | undefined>();
		const timer = this.#parts.clock.setTimer(ms, () => resolve(undefined));
		this.#interrupt = resolve;
		return promise.finally(() => timer.cancel());
	}
}

function spawnProblemOf(
	{ code, message }: NodeJS.ErrnoException,
	file: string,
	directory: string | URL = process.cwd(),
): string {
	if (code === 'EACCES') return `'${file}' is not executable.`;
	if (code !== 'ENOENT') return `${message}.`;
	return `there is no program '${file}' in ${file.includes('/') ? directory : 'PATH'}.`;
}

function onLines(output: Readable, take: (line: string) => void): void {
	let rest = '';
	output.setEncoding('utf8').on('data', (text: string) => {
		const lines = (rest + text).split(/\r?\n/).map((one) => one.slice(0, sidecarLimits.lineLength));
		rest = lines.pop() as string;
		for (const line of lines) take(line);
	});
	output.once('end', () => rest === '' || take(rest));
}

/** Kills the group of a child when the child or this process ends, even by SIGKILL: either closes a pipe on which a shell waits. */
function killWithUs(child: ChildProcess): void {
	const script = `read _; kill -s KILL -- -${child.pid}`;
	const shell = spawn('sh', ['-c', script], {
		stdio: ['pipe', 'ignore', 'ignore'],
		detached: true,
	});
	shell.on('error', () => {}).unref();
	child.once('exit', () => shell.stdin?.destroy());
}

function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
	if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
	try {
		process.kill(-child.pid, signal);
	} catch {
		// Windows has no groups.
		child.kill(signal);
	}
}

export async function freePorts(count: number): Promise<readonly number[]> {
	const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
	await Promise.all(servers.map((server) => once(server, 'listening')));
	const ports = servers.map((server) => (server.address() as AddressInfo).port);
	await Promise.all(servers.map((server) => once(server.close(), 'close')));
	return ports;
}
