import { backoffMs } from '../../host/backoff.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { ServerConnection } from './server-connection.ts';

/**
 * The initial delay before listening again after the connection was lost. It grows with each attempt.
 */
const AGAIN_FIRST_MS = 100;
const AGAIN_MAX_MS = 10_000;

/**
 * Messages between the processes that have a database open, over a separate connection. While it is
 * lost, messages are lost, too. The listeners then get an empty message: anything may have changed.
 */
export class Notifications {
	readonly #connect: () => Promise<ServerConnection>;
	readonly #clock: Pick<Clock, 'setTimer' | 'defer'>;
	readonly #outgoing: Set<string> = new Set();
	readonly #listeners: ((message: string) => void)[] = [];
	#connection: ServerConnection | undefined;
	#isSending = false;
	#isClosed = false;
	#again: Timer | undefined;

	/** Resolves once messages arrive. */
	static async open(
		connect: () => Promise<ServerConnection>,
		clock: Pick<Clock, 'setTimer' | 'defer'>,
	): Promise<Notifications> {
		const notifications = new Notifications(connect, clock);
		await notifications.#listen();
		return notifications;
	}

	private constructor(
		connect: () => Promise<ServerConnection>,
		clock: Pick<Clock, 'setTimer' | 'defer'>,
	) {
		this.#connect = connect;
		this.#clock = clock;
	}

	/** @throws {TypeError} The message is too long. */
	notify(message: string): void {
		if (new TextEncoder().encode(message).length > formatLimits.notificationBytes) {
			throw new TypeError(`a notification has at most ${formatLimits.notificationBytes} bytes`);
		}
		this.#outgoing.add(message);
		if (this.#isSending) return;
		this.#isSending = true;
		this.#clock.defer(() => void this.#send());
	}

	onNotify(listener: (message: string) => void): void {
		this.#listeners.push(listener);
	}

	#heard(message: string): void {
		for (const listener of this.#listeners) listener(message);
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#again?.cancel();
		await this.#connection?.close();
	}

	/** Sends the messages of one turn together, without duplicates. */
	async #send(): Promise<void> {
		while (this.#outgoing.size > 0) {
			const messages = [...this.#outgoing];
			this.#outgoing.clear();
			try {
				await this.#connection?.notify(messages);
			} catch {
				// Messages may get lost, so their receivers also poll.
			}
		}
		this.#isSending = false;
	}

	async #listen(): Promise<void> {
		const connection = await this.#connect();
		try {
			await connection.listen((message) => this.#heard(message));
		} catch (error) {
			await connection.close();
			throw error;
		}
		if (this.#isClosed) {
			await connection.close();
			return;
		}
		this.#connection = connection;
		connection.onLost(() => this.#listenAgain(1));
	}

	#listenAgain(failures: number): void {
		if (this.#isClosed) return;
		this.#again = this.#clock.setTimer(backoffMs(failures, AGAIN_FIRST_MS, AGAIN_MAX_MS), () => {
			this.#listen().then(
				() => this.#heard(''),
				() => this.#listenAgain(failures + 1),
			);
		});
	}
}
