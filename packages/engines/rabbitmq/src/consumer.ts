import { setImmediate } from 'node:timers/promises';
import type { Channel, ConsumeMessage } from 'amqplib';
import { FlotillaError } from 'flotilla';
import type { BrokerMessage, FollowOptions } from 'flotilla/engine';
import { type Connection, NOT_FOUND, RESOURCE_LOCKED } from './connection.ts';
import type { DeadLetters } from './dead-letters.ts';
import { messageOf } from './message.ts';

/** The longest wait for a message, or for the turn to consume. */
const POLL_MS = 1_000;
/** The server logs each attempt to take a lock that is held, so there are few while the queue has a consumer. */
const LOCK_PROBE_MS = 300_000;
/** How long messages stay here after a reader has stopped: longer than its delay before a retry. */
const LINGER_MS = 5_000;

export interface ConsumerParts {
	readonly connection: Connection;
	readonly channel: Channel;
	readonly queue: string;
	readonly prefetch: number;
	readonly deadLetters: DeadLetters;
}

interface Delivery {
	readonly message: ConsumeMessage;
	/** The cursor under which a reader got it last. */
	cursor?: string;
}

/**
 * Reads one queue on one connection, and acknowledges messages after their commit.
 *
 * Two consumers would reorder the messages, so only the owner of an exclusive queue consumes. The consumer outlives a reader that
 * fails and retries: a quorum queue counts each redelivery, and drops a message after 20.
 */
export class Consumer {
	readonly #parts: ConsumerParts;
	/** Not acknowledged yet, the oldest first. */
	readonly #deliveries: Delivery[] = [];
	#isConsuming = false;
	#probedMs = Number.NEGATIVE_INFINITY;
	#failure: unknown;
	#wake: (() => void) | undefined;
	/** Resolves when the current reader has stopped. */
	#reading: PromiseWithResolvers<void> | undefined;
	#lingering: NodeJS.Timeout | undefined;

	constructor(parts: ConsumerParts) {
		this.#parts = parts;
		parts.channel.on('error', (error) => this.#fail(error));
		parts.channel.on('close', () => this.#fail(new Error('The connection has ended.')));
	}

	get isOpen(): boolean {
		return this.#failure === undefined;
	}

	/** See `BrokerClient.follow`. */
	async *follow(options: FollowOptions): AsyncGenerator<readonly BrokerMessage[]> {
		const { queue } = this.#parts;
		if (this.#reading !== undefined) throw otherConsumer(queue);
		this.#reading = Promise.withResolvers();
		clearTimeout(this.#lingering);
		try {
			yield* this.#batches(options);
		} catch (cause) {
			this.#fail(cause);
			throw readError(queue, this.#failure);
		} finally {
			this.#reading.resolve();
			this.#reading = undefined;
			if (this.isOpen) this.#lingering = setTimeout(() => void this.close(), LINGER_MS).unref();
			else await this.close();
		}
	}

	/** Lets a reader finish its batch, so that the next one does not get it again. */
	async close(): Promise<void> {
		const { connection, channel } = this.#parts;
		clearTimeout(this.#lingering);
		this.#fail(new Error('The client is closed.'));
		if (this.#reading) await connection.inTime(this.#reading.promise, LINGER_MS).catch(() => {});
		await connection.close(channel);
	}

	async *#batches({
		after,
		count,
		onDropped,
	}: FollowOptions): AsyncGenerator<readonly BrokerMessage[]> {
		const { connection, queue, deadLetters } = this.#parts;
		// After a pause of this process, another one may have taken the messages that are still here.
		if (this.#isConsuming) await this.#consumers();
		for (let cursor = after ?? queue; ;) {
			this.#acknowledge(cursor);
			this.#throwIfFailed();
			if (!this.#isConsuming) await this.#tryToConsume();
			if (this.#isConsuming) await deadLetters.check(connection, onDropped);
			await this.#arrival();
			this.#throwIfFailed();
			const batch: BrokerMessage[] = [];
			for (const delivery of this.#deliveries.slice(0, count)) {
				const message = messageOf(delivery.message, cursor);
				cursor = message.cursor;
				delivery.cursor = cursor;
				batch.push(message);
			}
			yield batch;
		}
	}

	#acknowledge(cursor: string): void {
		const count = this.#deliveries.findIndex((one) => one.cursor === cursor) + 1;
		const last = this.#deliveries.splice(0, count).at(-1);
		if (last !== undefined) this.#parts.channel.ack(last.message, true);
	}

	async #tryToConsume(): Promise<void> {
		const { connection, channel, queue, prefetch } = this.#parts;
		if ((await this.#consumers()) > 0 && performance.now() - this.#probedMs < LOCK_PROBE_MS) return;
		this.#probedMs = performance.now();
		const lock = await connection.unless(RESOURCE_LOCKED, (probe) =>
			probe.assertQueue(`${queue}.flotilla-lock`, {
				exclusive: true,
				durable: false,
				arguments: { 'x-queue-type': 'classic' },
			}),
		);
		if (lock === undefined) return;
		// The server may free the lock of a former owner before it returns the messages of that owner to the queue.
		if ((await this.#consumers()) > 0) throw otherConsumer(queue);
		await connection.inTime(channel.prefetch(prefetch));
		await connection.inTime(channel.consume(queue, (message) => this.#receive(message)));
		this.#isConsuming = true;
	}

	async #consumers(): Promise<number> {
		const { connection, channel, queue } = this.#parts;
		return (await connection.inTime(channel.checkQueue(queue))).consumerCount;
	}

	#receive(message: ConsumeMessage | null): void {
		if (message === null) this.#fail(new Error('The server has cancelled the consumer.'));
		else this.#deliveries.push({ message });
		this.#wake?.();
	}

	/** Waits for one message, then for those that came with it. */
	async #arrival(): Promise<void> {
		if (this.#deliveries.length > 0 || !this.isOpen) return;
		const { promise, resolve } = Promise.withResolvers<void>();
		this.#wake = resolve;
		using _timer = setTimeout(resolve, POLL_MS);
		await promise;
		await setImmediate();
	}

	#fail(error: unknown): void {
		this.#failure ??= error;
		this.#wake?.();
	}

	#throwIfFailed(): void {
		if (!this.isOpen) throw this.#failure;
	}
}

function otherConsumer(queue: string): FlotillaError {
	const message = `The queue '${queue}' of RabbitMQ has another consumer, which would take a part of its messages. Give each inbound connector its own queue.`;
	return new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function readError(queue: string, cause: unknown): unknown {
	const { code, message } = cause as Error & { readonly code?: unknown };
	if (code === 'FLOTILLA_CONFIGURATION') return cause;
	if (code === NOT_FOUND) {
		return new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			`RabbitMQ has no queue '${queue}'. Create it, or add it to 'queues' of rabbitmq().`,
			{ cause },
		);
	}
	return new FlotillaError(
		'FLOTILLA_UNAVAILABLE',
		`The queue '${queue}' of RabbitMQ cannot be read: ${message}`,
		{ cause },
	);
}
