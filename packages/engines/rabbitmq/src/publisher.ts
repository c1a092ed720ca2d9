import type { ConfirmChannel } from 'amqplib';
import { FlotillaError } from 'flotilla';
import type { PublishedEvent } from 'flotilla/engine';
import { type Connection, NOT_FOUND } from './connection.ts';

/** Publishes to one exchange with confirms, until the first error of its channel. */
export class Publisher {
	isOpen = true;
	readonly #connection: Connection;
	readonly #channel: ConfirmChannel;
	readonly #exchange: string;
	/** The ids of events that no queue has taken. The server confirms them too, after it has returned them. */
	readonly #returned = new Set<string>();
	/** The copies of each event in flight. Two instances of an emitter may deliver one. */
	readonly #copies = new Map<string, number>();
	/** Why the server has closed the channel. */
	#error: (Error & { readonly code?: unknown }) | undefined;

	constructor(connection: Connection, channel: ConfirmChannel, exchange: string) {
		this.#connection = connection;
		this.#channel = channel;
		this.#exchange = exchange;
		channel.on('return', ({ properties }) => this.#returned.add(properties.messageId));
		channel.on('error', (error) => {
			this.#error = error;
		});
		channel.on('close', () => {
			this.isOpen = false;
			queueMicrotask(() => void this.close());
		});
	}

	/** See `BrokerClient.publish`. */
	async publish({ id, type, json }: PublishedEvent, mandatory: boolean): Promise<void> {
		const body = Buffer.from(json);
		const properties = {
			mandatory,
			persistent: true,
			messageId: id,
			type,
			contentType: 'application/cloudevents+json',
		};
		this.#count(id, 1);
		const confirmed = new Promise<void>((resolve, reject) => {
			this.#channel.publish(this.#exchange, type, body, properties, (error) =>
				error ? reject(error) : resolve(),
			);
		});
		try {
			await this.#connection.inTime(confirmed);
			if (!this.#returned.has(id)) return;
		} catch (cause) {
			throw this.#errorOf(this.#error ?? (cause as Error), body.length);
		} finally {
			this.#count(id, -1);
		}
		const message = `No queue of RabbitMQ takes '${type}' from the exchange '${this.#exchange}'. Bind one, or set 'mandatory: false' of rabbitmq() to drop such events.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}

	close(): Promise<void> {
		return this.#connection.close();
	}

	#count(id: string, change: number): void {
		const copies = (this.#copies.get(id) ?? 0) + change;
		this.#copies.set(id, copies);
		if (copies > 0) return;
		this.#copies.delete(id);
		this.#returned.delete(id);
	}

	/** A message that is too large closes the channel, which fails its neighbours too. */
	#errorOf(cause: Error & { readonly code?: unknown }, bytes: number): FlotillaError {
		const limitBytes = Number(
			/larger than (?:configured )?max size (\d+)/.exec(cause.message)?.[1],
		);
		if (bytes > limitBytes) {
			const message = `RabbitMQ rejected an event of ${bytes} bytes for '${this.#exchange}'; the limit is ${limitBytes}. Raise max_message_size of the server and retry the event, or discard it.`;
			return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message, {
				details: { bytes, limitBytes },
				cause,
			});
		}
		if (cause.code === NOT_FOUND) {
			const message = `RabbitMQ has no exchange '${this.#exchange}'. Create it, or add it to 'exchanges' of rabbitmq().`;
			return new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
		}
		const message = `RabbitMQ did not confirm an event: ${cause.message}`;
		return new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause, effect: 'unknown' });
	}
}
