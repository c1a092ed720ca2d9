import { backoffMs } from '../../host/backoff.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { PolledMessages } from './polled-messages.ts';
import type { NotificationChannel } from './server-connection.ts';

/**
 * The initial delay before listening again after the connection was lost. It grows with each attempt.
 */
const AGAIN_FIRST_MS = 100;
const AGAIN_MAX_MS = 2_000;

/** Behind a pooler no notifications arrive, so the messages are read at this interval. */
const POLL_INTERVAL_MS = 250;
/** The same while nobody has responded to this process. It then waits only for the question of a new one. */
const ALONE_POLL_INTERVAL_MS = 1_000;

/** The least time between two sends. Each costs the server a transaction, and every listener a wake-up. */
const SEND_INTERVAL_MS = 10;
/** The same for polled messages. Each send is a durable commit, and waits for a poll anyway. */
const POLLED_SEND_INTERVAL_MS = 50;

/** Asks whether other processes listen, and their response. Listeners get neither. */
const HELLO = '\u0001hello';
const HERE = '\u0001here';

/** After this time without a message from another process, this one asks whether any is left. */
const ASK_AFTER_MS = 30_000;
/** How long a response may take. A process that seems alone keeps its messages as long, for one that is just starting. */
const RESPONSE_MS = 1_000;
const KEPT_MAX = 256;

type NotificationClock = Pick<Clock, 'setTimer' | 'defer' | 'monotonicMs'>;

/**
 * Messages between the processes that have a database open, over a separate connection. While it is
 * lost, messages are lost, too. The listeners then get an empty message: anything may have changed.
 *
 * A process that is alone sends nothing, and a busy one sends the messages of many commits together.
 */
export class Notifications {
	readonly #connect: () => Promise<NotificationChannel>;
	readonly #clock: NotificationClock;
	readonly #outgoing: Set<string> = new Set();
	readonly #listeners: ((message: string) => void)[] = [];
	#connection: NotificationChannel | undefined;
	/** The latest messages that were not sent because nobody seemed to listen, with their times. */
	readonly #kept = new Map<string, number>();
	/** The times, on the monotonic clock, of the last message from another process, question to them, and send. */
	#heardAtMs = -Infinity;
	#askedAtMs = -Infinity;
	#sentAtMs = -Infinity;
	#isSending = false;
	#sending: Promise<void> | undefined;
	#isClosed = false;
	#again: Timer | undefined;
	#isPooled = false;
	#openPolled: (() => PolledMessages) | undefined;
	/** Set behind a pooler. */
	#polled: PolledMessages | undefined;
	/** Whether a polled message could not be sent. */
	#hasFailed = false;

	/** Resolves once messages arrive. */
	static async open(
		connect: () => Promise<NotificationChannel>,
		clock: NotificationClock,
	): Promise<Notifications> {
		const notifications = new Notifications(connect, clock);
		await notifications.#listen();
		return notifications;
	}

	/** Without `open`, it never connects, and drops all messages. */
	constructor(connect: () => Promise<NotificationChannel>, clock: NotificationClock) {
		this.#connect = connect;
		this.#clock = clock;
	}

	/** @throws {TypeError} The message is too long. */
	notify(message: string): void {
		if (Buffer.byteLength(message) > formatLimits.notificationBytes) {
			throw new TypeError(`a notification has at most ${formatLimits.notificationBytes} bytes`);
		}
		const nowMs = this.#clock.monotonicMs();
		if (nowMs - Math.max(this.#heardAtMs, this.#askedAtMs) > ASK_AFTER_MS) this.#ask();
		// A polled response takes two polls, and a message must not wait for it.
		const isAsking = this.#polled !== undefined && nowMs - this.#askedAtMs <= RESPONSE_MS;
		if (isAsking || nowMs - this.#heardAtMs <= ASK_AFTER_MS) this.#enqueue(message);
		else this.#keep(message, nowMs);
	}

	#ask(): void {
		this.#askedAtMs = this.#clock.monotonicMs();
		this.#enqueue(HELLO);
	}

	#keep(message: string, nowMs: number): void {
		this.#kept.delete(message);
		if (this.#kept.size >= KEPT_MAX) {
			// The empty message stands for all others.
			this.#kept.clear();
			this.#kept.set('', nowMs);
		}
		this.#kept.set(message, nowMs);
	}

	#enqueue(message: string): void {
		this.#outgoing.add(message);
		if (!this.#isSending) this.#sendSoon();
	}

	#sendSoon(): void {
		this.#isSending = true;
		const intervalMs = this.#polled ? POLLED_SEND_INTERVAL_MS : SEND_INTERVAL_MS;
		const delayMs = this.#sentAtMs + intervalMs - this.#clock.monotonicMs();
		if (delayMs > 0) this.#clock.setTimer(delayMs, () => void this.#send());
		else this.#clock.defer(() => void this.#send());
	}

	onNotify(listener: (message: string) => void): void {
		this.#listeners.push(listener);
	}

	/** Names the way of the messages if no notification can arrive. */
	fallBackTo(open: () => PolledMessages): void {
		this.#openPolled = open;
		if (this.#isPooled) this.#beginPolls();
	}

	#received(message: string): void {
		this.#heardAtMs = this.#clock.monotonicMs();
		for (const [kept, atMs] of this.#kept) {
			if (this.#heardAtMs - atMs <= RESPONSE_MS) this.#enqueue(kept);
		}
		this.#kept.clear();
		if (message === HELLO) this.#enqueue(HERE);
		else if (message !== HERE) this.#heard(message);
	}

	#heard(message: string): void {
		for (const listener of this.#listeners) listener(message);
	}

	/** Sends the waiting messages that need the pool of connections, before that closes. */
	flush(): void {
		if (this.#polled !== undefined && this.#outgoing.size > 0) void this.#send();
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#again?.cancel();
		// The last messages say that this process has left.
		if (this.#outgoing.size > 0) void this.#send();
		await this.#inTime(this.#sending);
		await this.#connection?.close();
	}

	/** Sends the waiting messages together, without duplicates. */
	async #send(): Promise<void> {
		const messages = [...this.#outgoing];
		this.#outgoing.clear();
		this.#sentAtMs = this.#clock.monotonicMs();
		// Messages may get lost, so their receivers also poll.
		if (messages.length > 0) {
			this.#sending = (this.#polled ?? this.#connection)?.notify(messages).catch(() => {
				this.#hasFailed = true;
			});
		}
		await this.#sending;
		this.#isSending = false;
		if (this.#outgoing.size > 0) this.#sendSoon();
	}

	#inTime(work: Promise<void> | undefined): Promise<void> {
		return new Promise((resolve) => {
			const timer = this.#clock.setTimer(RESPONSE_MS, resolve);
			void Promise.resolve(work).then(() => {
				timer.cancel();
				resolve();
			});
		});
	}

	async #listen(): Promise<void> {
		const connection = await this.#connect();
		let isListening: boolean;
		try {
			isListening = await connection.listen((message) => this.#received(message));
		} catch (error) {
			await connection.close();
			throw error;
		}
		if (this.#isClosed || !isListening) {
			await connection.close();
			this.#isPooled = true;
			if (this.#openPolled) this.#beginPolls();
			return;
		}
		this.#connection = connection;
		connection.onLost(() => this.#listenAgain(1));
		this.#ask();
	}

	#beginPolls(): void {
		this.#polled = this.#openPolled?.();
		this.#pollLater();
	}

	#pollLater(): void {
		if (this.#isClosed) return;
		// The other process may itself have seemed alone.
		const dueMs = this.#askedAtMs + ALONE_POLL_INTERVAL_MS + RESPONSE_MS;
		const isAlone = this.#heardAtMs < this.#askedAtMs && this.#clock.monotonicMs() > dueMs;
		const delayMs = isAlone ? ALONE_POLL_INTERVAL_MS : POLL_INTERVAL_MS;
		this.#again = this.#clock.setTimer(delayMs, () => void this.#poll());
	}

	async #poll(): Promise<void> {
		if (this.#listeners.length === 0) return this.#pollLater();
		// After a failure, the next poll gets the same messages.
		const messages = await this.#polled?.poll().catch(() => null);
		if (this.#isClosed) return;
		this.#pollLater();
		if (messages === null) return;
		if (this.#hasFailed) this.#enqueue('');
		this.#hasFailed = false;
		for (const message of messages ?? []) this.#received(message);
		if (messages !== undefined) return;
		// A question of another process may be among the lost messages. This one tells it as much.
		this.#ask();
		this.#heard('');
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
