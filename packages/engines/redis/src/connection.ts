import { Redis } from 'ioredis';

/** How long the server may be silent before its connection counts as lost. */
const SILENCE_MS = 5_000;

/**
 * One connection, which is reopened after every failure: the name of the server may lead to a new primary by then.
 * It never repeats a script, because the first attempt may have taken effect.
 */
export class RedisConnection {
	readonly #url: string;
	readonly #listener: (message: string) => void;
	#client: Redis | undefined;
	/** The reason why the connection ended. Its commands only learn that it did. */
	#failure: Error | undefined;

	constructor(url: string, listener: (message: string) => void = () => {}) {
		this.#listener = listener;
		this.#url = url;
	}

	/** Runs a script of Lua, atomically. */
	run(
		script: string,
		keys: readonly string[],
		values: readonly (number | string)[],
	): Promise<unknown> {
		return this.#send((client) => client.call('eval', [script, keys.length, ...keys, ...values]));
	}

	/** Passes the messages of a channel to the listener, until the connection fails. It then runs no scripts. */
	async subscribe(channel: string): Promise<void> {
		await this.#send((client) => client.subscribe(channel));
	}

	async #send(request: (client: Redis) => Promise<unknown>): Promise<unknown> {
		if (this.#client === undefined || this.#client.status === 'end') this.#client = this.#connect();
		const client = this.#client;
		try {
			return await request(client);
		} catch (error) {
			if (client === this.#client) this.close();
			throw this.#failure ?? error;
		}
	}

	close(): void {
		if (this.#client?.status !== 'end') this.#client?.disconnect();
		this.#client = undefined;
	}

	#connect(): Redis {
		this.#failure = undefined;
		const client = new Redis(this.#url, {
			retryStrategy: () => null,
			connectTimeout: SILENCE_MS,
			commandTimeout: SILENCE_MS,
		});
		client.on('message', (_channel, message) => this.#listener(message));
		return client.on('error', (error) => {
			this.#failure ??= error;
		});
	}
}
