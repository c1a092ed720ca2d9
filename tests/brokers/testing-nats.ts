// A NATS server that a test may kill, and the app of the parcels beside it.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { nats } from '@flotilla/nats';
import { type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { type Broker, type LogRecord, nodeHost } from 'flotilla/engine';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import parcels from '../simulation/parcels/app.ts';

const executable = process.env.FLOTILLA_NATS_SERVER;
export const skip = executable === undefined && 'needs nats-server: npm run test:all';

const token = 'the token of the test';
const streams = {
	CARRIER: { subjects: ['carrier.>'] },
	PARCELS: { subjects: ['parcels.>'], max_msg_size: 10_000 },
};

export class Site implements AsyncDisposable {
	readonly directory = mkdtempSync(join(tmpdir(), 'flotilla-nats-'));
	readonly logs: LogRecord[] = [];
	port = '-1';
	#server: ChildProcess | undefined;

	/** Starts the server: on a free port, and after `kill` on the same one. */
	async start(): Promise<this> {
		const args = [
			'-a',
			'127.0.0.1',
			'-p',
			this.port,
			'--auth',
			token,
			'-js',
			'-sd',
			join(this.directory, 'nats'),
		];
		const server = spawn(executable as string, args, { stdio: ['ignore', 'ignore', 'pipe'] });
		this.#server = server;
		let log = '';
		await new Promise<void>((resolve, reject) => {
			server.once('exit', () => reject(new Error(log)));
			server.stderr.on('data', (chunk) => {
				log += chunk;
				if (log.includes('Server is ready')) resolve();
			});
		});
		this.port = /client connections on [\d.]+:(\d+)/.exec(log)?.[1] as string;
		return this;
	}

	signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
		this.#server?.kill(signal);
	}

	async kill(): Promise<void> {
		if (this.#server?.kill('SIGKILL')) await once(this.#server, 'exit');
	}

	broker(options: Partial<Parameters<typeof nats>[0]> = {}): Broker {
		return nats({ servers: `127.0.0.1:${this.port}`, token, streams, ...options });
	}

	run(options: Partial<RunOptions> = {}): Promise<Fleet> {
		const logs = {
			write: (record: LogRecord) => void this.logs.push(record),
			flush: async () => {},
		};
		const host = { ...nodeHost(), logs };
		return run(parcels, {
			dataDir: join(this.directory, 'data'),
			broker: this.broker(),
			host,
			...options,
		});
	}

	/** Returns the log records that match. */
	logged(pattern: RegExp): readonly LogRecord[] {
		return this.logs.filter((record) => pattern.test(JSON.stringify(record)));
	}

	/** Acts as another system, on a separate connection. */
	async visit<T>(work: (manager: JetStreamManager) => Promise<T>): Promise<T> {
		const connection = await connect({ servers: `127.0.0.1:${this.port}`, token });
		try {
			return await work(await jetstreamManager(connection));
		} finally {
			await connection.close();
		}
	}

	publish(messages: readonly (object | string)[]): Promise<unknown> {
		return this.visit(async (manager) => {
			await manager.streams.add({ name: 'CARRIER', ...streams.CARRIER });
			const bodies = messages.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)));
			await Promise.all(bodies.map((body) => manager.jetstream().publish('carrier.scans', body)));
		});
	}

	/** Waits until the outbound connector has published `count` events, and returns all that the stream has. */
	relayed(count: number) {
		return this.visit(async ({ streams: api }) => {
			const stored = () =>
				api.info('PARCELS').then(
					({ state }) => state.messages,
					() => 0,
				);
			await until(async () => (await stored()) >= count);
			const numbers = Array.from({ length: await stored() }, (_, index) => index + 1);
			const messages = await Promise.all(numbers.map((seq) => api.getMessage('PARCELS', { seq })));
			return messages.filter((message) => message !== null);
		});
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.kill();
		rmSync(this.directory, { recursive: true, force: true });
	}
}

/** Polls a condition. Gives up after a minute, so that a failing test stops its server. */
export async function until(holds: () => unknown): Promise<void> {
	const signal = AbortSignal.timeout(60_000);
	while (!(await holds())) await setTimeout(50, undefined, { signal });
}
