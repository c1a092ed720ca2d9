import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as wait } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../../examples/shop/app/src/main.ts', import.meta.url));
const killer = fileURLToPath(new URL('./kill-inside-commit.ts', import.meta.url));

/** The shop in a separate process. The test uses only its command line and its port. */
export class ShopProcess {
	readonly url: string;
	readonly #child: ChildProcess;
	readonly #ended: Promise<void>;
	#output = '';

	constructor(port: number, directory: string, more: readonly string[] = []) {
		this.url = `http://127.0.0.1:${port}`;
		this.#child = spawn(
			process.execPath,
			[
				'--conditions=flotilla-src',
				'--import',
				killer,
				script,
				'--port',
				String(port),
				'--data',
				directory,
				'--log-level',
				'error',
				'--requests-per-minute',
				'1000000',
				...more,
			],
			{ stdio: ['ignore', 'pipe', 'pipe'] },
		);
		this.#ended = once(this.#child, 'exit').then(() => {});
		for (const stream of [this.#child.stdout, this.#child.stderr]) {
			stream?.on('data', (chunk: Buffer) => {
				this.#output = `${this.#output}${chunk}`.slice(-10_000);
			});
		}
	}

	/** The end of its output. */
	get output(): string {
		return this.#output;
	}

	get pid(): number {
		return this.#child.pid ?? 0;
	}

	/** Resolves when the shop is ready. */
	async ready(): Promise<void> {
		const deadline = performance.now() + 30_000;
		for (;;) {
			const response = await fetch(`${this.url}/health/ready`).catch(() => undefined);
			await response?.body?.cancel();
			if (response?.status === 200) return;
			const running = this.#child.exitCode === null && this.#child.signalCode === null;
			if (!running || performance.now() > deadline) {
				throw new Error(`the shop does not get ready: ${this.#output}`);
			}
			await wait(15);
		}
	}

	/** Kills the process immediately. */
	async kill(): Promise<void> {
		this.#child.kill('SIGKILL');
		await this.#killed();
	}

	/** Kills the process inside one of its next COMMITs. */
	async killInsideCommit(): Promise<void> {
		this.#child.kill('SIGUSR2');
		const timeout = setTimeout(() => this.#child.kill('SIGABRT'), 20_000);
		await this.#killed();
		clearTimeout(timeout);
	}

	/** Sends SIGTERM and resolves with the exit code. */
	async stop(): Promise<number | null> {
		this.#child.kill('SIGTERM');
		await this.#ended;
		return this.#child.exitCode;
	}

	async #killed(): Promise<void> {
		await this.#ended;
		if (this.#child.signalCode !== 'SIGKILL') {
			throw new Error(`the shop ended by itself with ${this.#child.exitCode}: ${this.#output}`);
		}
	}
}
