import type { NotificationChannel, ServerConnection } from 'flotilla/engine';
import type { ConnectionOptions, PostgresConnection } from './connection.ts';

/** One connection, and for each of its open channels the function that hears of its end. */
interface Line {
	readonly opened: Promise<PostgresConnection>;
	readonly channels: Map<object, () => void>;
}

/**
 * One connection for the notifications of several services. Each keeps its own channel on the server, so it hears processes
 * that run any other set of services.
 */
export class SharedListener {
	#line: Line | undefined;

	/** Rejects with the error of `connect`, which it calls if there is no connection. The last channel closes that. */
	async channelOf(
		service: Omit<ConnectionOptions, 'url'>,
		connect: () => Promise<ServerConnection>,
	): Promise<NotificationChannel> {
		this.#line ??= this.#open(connect);
		const line = this.#line;
		const key = {};
		line.channels.set(key, () => {});
		const connection = await line.opened;
		return {
			listen: (listener) =>
				connection.listenFor(service, (message) => line.channels.has(key) && listener(message)),
			notify: (messages) => connection.notify(messages, service.physicalName),
			onLost(listener) {
				line.channels.set(key, listener);
				if (connection.isLost) listener();
			},
			async close() {
				line.channels.delete(key);
				if (line.channels.size === 0) await connection.close();
			},
		};
	}

	#open(connect: () => Promise<ServerConnection>): Line {
		const channels: Line['channels'] = new Map();
		const end = (): void => {
			this.#line = undefined;
			for (const lost of channels.values()) lost();
		};
		const opened = connect() as Promise<PostgresConnection>;
		opened.then((connection) => (connection.isLost ? end() : connection.onLost(end)), end);
		return { opened, channels };
	}
}
