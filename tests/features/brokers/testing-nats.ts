// A NATS server that a test may kill.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nats } from '@flotilla/nats';
import { type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { connect, headers } from '@nats-io/transport-node';
import type { Broker } from 'flotilla/engine';
import { bodyOf, type Relayed, type TestServer, until } from './testing-site.ts';

const executable = process.env.FLOTILLA_NATS_SERVER;
export const skip = executable === undefined && 'needs nats-server: npm run test:all';

const token = 'the token of the test';
const streams = {
	CARRIER: { subjects: ['carrier.>'] },
	PARCELS: { subjects: ['parcels.>'], max_msg_size: 10_000 },
};

export class NatsServer implements TestServer {
	readonly directory = mkdtempSync(join(tmpdir(), 'flotilla-nats-'));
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

	/** Acts as another system, on a separate connection. */
	async visit<T>(work: (manager: JetStreamManager) => Promise<T>): Promise<T> {
		const connection = await connect({ servers: `127.0.0.1:${this.port}`, token });
		try {
			return await work(await jetstreamManager(connection));
		} finally {
			await connection.close();
		}
	}

	publish(
		messages: readonly (object | string)[],
		attributes?: Readonly<Record<string, string>>,
	): Promise<unknown> {
		const head = headers();
		for (const [name, value] of Object.entries(attributes ?? {})) head.set(`Ce-${name}`, value);
		return this.visit(async (manager) => {
			await manager.streams.add({ name: 'CARRIER', ...streams.CARRIER });
			await Promise.all(
				messages.map((one) =>
					manager
						.jetstream()
						.publish('carrier.scans', bodyOf(one), attributes && { headers: head }),
				),
			);
		});
	}

	async publishAndDrop(messages: readonly object[]): Promise<void> {
		await this.publish(messages);
		await this.visit((manager) => manager.streams.purge('CARRIER'));
	}

	/** Waits until the outbound connector has published `count` events, and returns all that the stream has. */
	relayed(count: number): Promise<readonly Relayed[]> {
		return this.visit(async ({ streams: api }) => {
			const stored = () =>
				api.info('PARCELS').then(
					({ state }) => state.messages,
					() => 0,
				);
			await until(async () => (await stored()) >= count);
			const numbers = Array.from({ length: await stored() }, (_, index) => index + 1);
			const messages = await Promise.all(numbers.map((seq) => api.getMessage('PARCELS', { seq })));
			return messages
				.filter((message) => message !== null)
				.map((message) => {
					const event = message.json<Relayed>();
					assert.equal(message.subject, 'parcels.tracking.v1.moved');
					assert.equal(message.header.get('Nats-Msg-Id'), `parcels/${event.id}`);
					assert.equal(message.header.get('Content-Type'), 'application/cloudevents+json');
					return event;
				});
		});
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.kill();
		rmSync(this.directory, { recursive: true, force: true });
	}
}
