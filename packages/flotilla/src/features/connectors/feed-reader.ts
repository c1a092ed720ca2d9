import { uuidV7 } from '../../context/identifiers.ts';
import { Lease } from '../../database/lease.ts';
import type { BrokerClient } from '../../host/broker.ts';
import type { Timer } from '../../host/clock.ts';
import { limits } from '../../limits.ts';
import { Inbox, type InboxParts } from './inbox.ts';
import { Outage } from './outage.ts';

export interface FeedReaderParts extends InboxParts {
	readonly client: () => BrokerClient;
}

/**
 * Follows the topic of a feed, and starts again at the stored cursor after any failure. Only the instance that
 * holds a lease reads. A former holder does no harm: the inbox takes only messages that follow its cursor.
 */
export class FeedReader {
	readonly inbox: Inbox;
	readonly #parts: FeedReaderParts;
	readonly #outage: Outage;
	readonly #lease: Lease | undefined;
	#following: Promise<void> | undefined;
	#timer: Timer | undefined;
	#closed = false;

	constructor(parts: FeedReaderParts) {
		const { database } = parts.unit;
		const { clock, random } = parts.host;
		this.#parts = parts;
		this.inbox = new Inbox(parts);
		this.#outage = new Outage(database.name, parts.telemetry);
		if (!database.shared) return;
		this.#lease = new Lease({
			database,
			clock,
			name: 'feed',
			holder: uuidV7(clock, random),
			gained: () => this.#resume(),
			lost: () => this.#outage.ended(),
		});
	}

	start(): void {
		if (this.#lease === undefined) this.#resume();
		else this.#lease.start();
	}

	/** Resolves when the transaction in progress has ended. Close the client meanwhile: that ends a wait for messages. */
	async close(): Promise<void> {
		this.#closed = true;
		this.#timer?.cancel();
		await this.#following;
		await this.#lease?.close();
	}

	get #reads(): boolean {
		return !this.#closed && this.#lease?.held !== false;
	}

	#resume(): void {
		const { clock, random } = this.#parts.host;
		this.#timer?.cancel();
		if (!this.#reads) return;
		this.#following ??= this.#follow().then(() => {
			this.#following = undefined;
			if (!this.#reads) return;
			this.#timer = clock.setTimer(limits.pollEveryMs * (0.5 + random.next()), () =>
				this.#resume(),
			);
			this.#timer.keepAlive(false);
		});
	}

	async #follow(): Promise<void> {
		const { client, feed } = this.#parts;
		const count = limits.feedMessagesAtOnce;
		try {
			let after = await this.inbox.cursor();
			if (!this.#reads) return;
			for await (const messages of client().follow(feed.topic, { after, count })) {
				if (!this.#reads) return;
				if (messages.length > 0 && !(await this.inbox.take(after, messages))) return;
				after = messages.at(-1)?.cursor ?? after;
				this.#outage.ended();
			}
		} catch (error) {
			if (this.#reads) this.#outage.failed(error);
		}
	}
}
