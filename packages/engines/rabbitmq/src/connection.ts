import { type Channel, type ChannelModel, type ConfirmChannel, connect } from 'amqplib';
import { FlotillaError } from 'flotilla';
import type { RabbitmqOptions } from './options.ts';

/** The reply codes of AMQP 0-9-1. */
export const NOT_FOUND = 404;
export const RESOURCE_LOCKED = 405;

/** The time for a connection to open, and between two heartbeats. Two missed ones end it. */
const PATIENCE_SECONDS = 5;
/** The time for any request. A server that is short of memory or of a majority still sends heartbeats. */
const REQUEST_MS = 20_000;
const CLOSE_MS = 1_000;

const ignore = (): void => {};

/** One connection. It never reconnects: the server forgets deliveries and confirmations with it. */
export class Connection {
	/** Names the server, without credentials. */
	readonly description: string;
	readonly #model: ChannelModel;
	readonly #ended: AbortController;
	#blockedFor: string | undefined;

	private constructor(model: ChannelModel, ended: AbortController, host: string) {
		this.description = `RabbitMQ ${model.connection.serverProperties.version} at ${host}`;
		this.#model = model;
		this.#ended = ended;
		model.on('error', ignore).on('close', () => ended.abort());
		model.on('blocked', (reason) => {
			this.#blockedFor = reason;
		});
		model.on('unblocked', () => {
			this.#blockedFor = undefined;
		});
	}

	/**
	 * @param signal Ends the attempt, or the connection.
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`
	 */
	static async open(
		address: string,
		tls: RabbitmqOptions['tls'],
		signal: AbortSignal,
	): Promise<Connection> {
		const url = new URL(address);
		if (!url.searchParams.has('heartbeat'))
			url.searchParams.set('heartbeat', `${PATIENCE_SECONDS}`);
		const ended = new AbortController();
		const socket = {
			noDelay: true,
			timeout: PATIENCE_SECONDS * 1_000,
			signal: AbortSignal.any([signal, ended.signal]),
			clientProperties: { connection_name: 'flotilla' },
			...tls,
		};
		try {
			signal.throwIfAborted();
			return new Connection(await connect(url.href, socket), ended, url.host);
		} catch (cause) {
			ended.abort();
			throw new FlotillaError(
				'FLOTILLA_UNAVAILABLE',
				`RabbitMQ at ${url.host} gave no connection: ${cause}`,
				{ cause },
			);
		}
	}

	get isOpen(): boolean {
		return !this.#ended.signal.aborted;
	}

	async channel(): Promise<ConfirmChannel> {
		return (await this.inTime(this.#model.createConfirmChannel())).on('error', ignore);
	}

	/** Runs requests on a separate channel, which an error closes. Resolves with `undefined` if the server replies with this code. */
	async unless<T>(
		code: number | undefined,
		work: (channel: Channel) => Promise<T>,
	): Promise<T | undefined> {
		const channel = await this.channel();
		try {
			const result = await this.inTime(work(channel));
			await this.inTime(channel.close());
			return result;
		} catch (error) {
			if (code !== undefined && (error as { code?: unknown }).code === code) return undefined;
			throw error;
		}
	}

	/** Ends the connection if a request takes too long. */
	async inTime<T>(request: Promise<T>, limitMs: number = REQUEST_MS): Promise<T> {
		const late = Promise.withResolvers<never>();
		using _timer = setTimeout(() => {
			const reason =
				this.#blockedFor === undefined
					? 'does not respond'
					: `blocks publishers: ${this.#blockedFor}`;
			late.reject(new Error(`${this.description} ${reason}.`));
			this.#ended.abort();
		}, limitMs).unref();
		return await Promise.race([request, late.promise]);
	}

	/** @param channel Closed first, so that its acknowledgements arrive. */
	async close(channel?: Channel): Promise<void> {
		for (const part of [channel, this.#model]) {
			if (part !== undefined && this.isOpen)
				await this.inTime(part.close(), CLOSE_MS).catch(ignore);
		}
		this.#ended.abort();
	}
}
