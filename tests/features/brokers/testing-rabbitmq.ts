// A RabbitMQ server that a test may kill. Its start takes seconds, so the tests of a file use one in turn.
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type RabbitmqOptions, rabbitmq } from '@flotilla/rabbitmq';
import { type ConfirmChannel, connect, type Options } from 'amqplib';
import type { Broker } from 'flotilla/engine';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { bodyOf, type Relayed, type TestServer, until } from './testing-site.ts';

const prefix = process.env.FLOTILLA_RABBITMQ ?? '';
export const skip = prefix === '' && 'needs rabbitmq-server: npm run test:all';

export const INBOUND = 'carrier.scans';
const topology = {
	exchanges: ['parcels'],
	queues: { [INBOUND]: {}, partners: { bindings: { parcels: ['tracking.#'] } } },
};

export class RabbitmqServer implements TestServer {
	readonly #directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-rabbitmq-'));
	/** By id: a partner drops copies. */
	readonly #relayed = new Map<string, Relayed>();
	#ports: readonly number[] = [];
	#preparedMs = 0;
	#portMapper: ChildProcess | undefined;
	#server: ChildProcess | undefined;

	get url(): string {
		return `amqp://guest:guest@127.0.0.1:${this.#ports[0]}`;
	}

	async start(): Promise<this> {
		if (this.#server !== undefined) return this;
		if (this.#ports.length === 0) this.#ports = await freePorts(3);
		const env = this.#environment();
		this.#portMapper ??= spawn(join(prefix, 'bin/epmd'), [], { env, stdio: 'ignore' });
		const script = join(prefix, 'lib/rabbitmq/sbin/rabbitmq-server');
		const server = spawn(script, ['-noinput'], { env, cwd: this.#directory.path });
		this.#server = server;
		let log = '';
		await new Promise<void>((resolve, reject) => {
			server.once('exit', () => reject(new Error(log)));
			for (const output of [server.stdout, server.stderr]) {
				output.on('data', (chunk) => {
					log = (log + chunk).slice(-100_000);
					if (log.includes('Server startup complete')) resolve();
				});
			}
		});
		return this;
	}

	/** Starts it if necessary, and lets the adapter create the queues. */
	async prepare(): Promise<this> {
		await this.start();
		const client = this.broker({ mandatory: false }).open(() => {});
		await client
			.publish('parcels', { id: '1', type: 'unbound', key: '', json: '' })
			.finally(() => client.close());
		this.#preparedMs = performance.now();
		return this;
	}

	#environment(): NodeJS.ProcessEnv {
		const [amqp, distribution, mapper] = this.#ports;
		const { path } = this.#directory;
		const settings = [
			`listeners.tcp.1 = 127.0.0.1:${amqp}`,
			'distribution.listener.interface = 127.0.0.1',
			'max_message_size = 10000',
		];
		writeFileSync(join(path, 'rabbitmq.conf'), `${settings.join('\n')}\n`);
		return {
			PATH: `${join(prefix, 'bin')}${delimiter}${process.env.PATH}`,
			HOME: path,
			LANG: 'C.UTF-8',
			ERL_EPMD_ADDRESS: '127.0.0.1',
			ERL_EPMD_PORT: `${mapper}`,
			RABBITMQ_NODENAME: 'test@localhost',
			RABBITMQ_DIST_PORT: `${distribution}`,
			RABBITMQ_CONFIG_FILE: join(path, 'rabbitmq.conf'),
			RABBITMQ_ENABLED_PLUGINS_FILE: join(path, 'plugins'),
			RABBITMQ_MNESIA_BASE: join(path, 'data'),
			RABBITMQ_LOG_BASE: path,
			RABBITMQ_LOGS: '-',
			// The script then replaces itself by the server, so that signals reach it.
			RABBITMQ_ALLOW_INPUT: 'true',
		};
	}

	signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
		this.#server?.kill(signal);
	}

	async kill(): Promise<void> {
		// A quorum queue that was created just before a kill may never start again, and no event says when that risk has passed.
		await setTimeout(Math.max(0, this.#preparedMs + 6_000 - performance.now()));
		if (this.#server?.kill('SIGKILL')) await once(this.#server, 'exit');
		this.#server = undefined;
	}

	broker(options: Partial<RabbitmqOptions> = {}): Broker {
		return rabbitmq({ url: this.url, ...topology, ...options });
	}

	/** Acts as another system, on a separate connection. */
	async visit<T>(work: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
		const connection = await connect(this.url, { noDelay: true });
		try {
			const channel = await connection.createConfirmChannel();
			const result = await work(channel);
			await channel.close();
			return result;
		} finally {
			await connection.close();
		}
	}

	publish(
		messages: readonly (object | string)[],
		attributes: Readonly<Record<string, string>> = {},
	): Promise<void> {
		const headers = Object.entries(attributes).map(([name, value]) => [
			`cloudEvents_${name}`,
			value,
		]);
		return this.#send(messages, { headers: Object.fromEntries(headers) });
	}

	async publishAndDrop(messages: readonly object[]): Promise<void> {
		await this.#send(messages, { expiration: 1 });
		await this.visit((channel) =>
			until(
				async () =>
					(await channel.checkQueue(`${INBOUND}.dead-letters`)).messageCount === messages.length,
			),
		);
	}

	#send(messages: readonly (object | string)[], options: Options.Publish): Promise<void> {
		return this.visit((channel) => {
			for (const one of messages) channel.sendToQueue(INBOUND, Buffer.from(bodyOf(one)), options);
			return channel.waitForConfirms();
		});
	}

	relayed(count: number): Promise<readonly Relayed[]> {
		return this.visit(async (channel) => {
			await channel.consume('partners', (message) => {
				if (message === null) return;
				const event = JSON.parse(message.content.toString());
				assert.partialDeepStrictEqual(message, {
					fields: { routingKey: event.type },
					properties: {
						messageId: event.id,
						deliveryMode: 2,
						contentType: 'application/cloudevents+json',
					},
				});
				this.#relayed.set(event.id, event);
			});
			await until(() => this.#relayed.size >= count);
			return [...this.#relayed.values()];
		});
	}

	/** Empties the server for the next test. */
	async [Symbol.asyncDispose](): Promise<void> {
		this.signal('SIGCONT');
		this.#relayed.clear();
		await this.start();
		await this.visit(async (channel) => {
			for (const queue of [INBOUND, `${INBOUND}.dead-letters`, 'partners'])
				await channel.deleteQueue(queue);
			await channel.deleteExchange('parcels');
		});
	}

	async remove(): Promise<void> {
		await this.kill();
		this.#portMapper?.kill('SIGKILL');
		this.#directory.remove();
	}
}
