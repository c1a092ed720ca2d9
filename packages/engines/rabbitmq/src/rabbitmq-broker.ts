import type { ConfirmChannel } from 'amqplib';
import type {
	Broker,
	BrokerClient,
	BrokerMessage,
	FollowOptions,
	PublishedEvent,
} from 'flotilla/engine';
import { Connection } from './connection.ts';
import { Consumer } from './consumer.ts';
import { DeadLetters } from './dead-letters.ts';
import { checkOptions, deadLetterQueueOf, type RabbitmqOptions } from './options.ts';
import { Publisher } from './publisher.ts';
import { Reopening } from './reopening.ts';
import { createMissing } from './topology.ts';

/**
 * Describes RabbitMQ as the `broker` of `run()` and `flotilla.config.ts`. The topic of an outbound connector is an exchange, and
 * that of an inbound one a queue. A process connects only if it runs a connector, and starts even while the server is unavailable.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is missing, unknown or out of its range.
 */
export function rabbitmq(options: RabbitmqOptions): Broker {
	checkOptions(options);
	return { open: (connected) => new RabbitmqClient(options, connected) };
}

type Connected = Parameters<Broker['open']>[0];

/** Has a connection for each exchange and queue: a server that blocks a publisher reads no acknowledgement from its connection. */
class RabbitmqClient implements BrokerClient {
	readonly #options: RabbitmqOptions;
	readonly #connected: Connected;
	readonly #publishers = new Map<string, Reopening<Publisher>>();
	readonly #consumers = new Map<string, Reopening<Consumer>>();
	readonly #closed = new AbortController();
	/** The index of the URL for the next connection. */
	#next = 0;

	constructor(options: RabbitmqOptions, connected: Connected) {
		this.#options = options;
		this.#connected = connected;
	}

	async publish(exchange: string, event: PublishedEvent): Promise<void> {
		const publisher = this.#publishers.get(exchange) ?? this.#addPublisher(exchange);
		await (await publisher.get()).publish(event, this.#options.mandatory ?? true);
	}

	async *follow(queue: string, options: FollowOptions): AsyncIterable<readonly BrokerMessage[]> {
		const consumer = this.#consumers.get(queue) ?? this.#addConsumer(queue);
		yield* (await consumer.get()).follow(options);
	}

	async close(): Promise<void> {
		await Promise.all(
			[...this.#publishers.values(), ...this.#consumers.values()].map((one) => one.close()),
		);
		this.#closed.abort();
	}

	#addPublisher(exchange: string): Reopening<Publisher> {
		const publisher = new Reopening(async () => {
			const { connection, channel } = await this.#connect();
			return new Publisher(connection, channel, exchange);
		});
		this.#publishers.set(exchange, publisher);
		return publisher;
	}

	#addConsumer(queue: string): Reopening<Consumer> {
		const { prefetch = 64 } = this.#options;
		const deadLetters = new DeadLetters(deadLetterQueueOf(this.#options, queue));
		const consumer = new Reopening(
			async () => new Consumer({ queue, prefetch, deadLetters, ...(await this.#connect()) }),
		);
		this.#consumers.set(queue, consumer);
		return consumer;
	}

	async #connect(): Promise<{ connection: Connection; channel: ConfirmChannel }> {
		const urls = [this.#options.url].flat();
		const index = this.#next;
		let connection: Connection | undefined;
		try {
			connection = await Connection.open(
				urls[index] as string,
				this.#options.tls,
				this.#closed.signal,
			);
			await createMissing(connection, this.#options);
			const channel = await connection.channel();
			this.#connected({
				broker: connection.description,
				durability: 'only quorum queues confirm after fsync',
			});
			return { connection, channel };
		} catch (error) {
			this.#next = (index + 1) % urls.length;
			await connection?.close();
			throw error;
		}
	}
}
