import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { nextMessage } from '../harness/child-process.ts';
import type { Listening, Question, Reply } from './measured-server.ts';

/** A server in its own process: see `server-process.ts`. */
export class ServerChild {
	readonly id: number;
	readonly port: number;
	readonly #child: ChildProcess;

	private constructor(child: ChildProcess, { port }: Listening) {
		this.#child = child;
		this.id = child.pid ?? 0;
		this.port = port;
	}

	/** @param module The URL of a module with the exports of `ServerModule`. */
	static async start(module: string, option = ''): Promise<ServerChild> {
		const file = fileURLToPath(new URL('./server-process.ts', import.meta.url));
		const child = fork(file, [module, option], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
		return new ServerChild(child, await nextMessage<Listening>(child));
	}

	async handlerRuns(): Promise<number> {
		const reply = await this.#ask('runs');
		return 'runs' in reply ? reply.runs : Number.NaN;
	}

	/** @throws {Error} A feature in the variant's name was not active. */
	async prove(): Promise<void> {
		const reply = await this.#ask('prove');
		if ('failed' in reply && reply.failed !== undefined) throw new Error(reply.failed);
	}

	stop(): void {
		this.#child.disconnect();
	}

	async kill(): Promise<void> {
		if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
	}

	#ask(question: Question): Promise<Reply> {
		this.#child.send(question);
		return nextMessage<Reply>(this.#child);
	}
}
