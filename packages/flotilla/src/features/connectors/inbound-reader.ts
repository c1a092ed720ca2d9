import { taskLease } from '../../database/lease.ts';
import { databaseLimits } from '../../database/limits.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { BrokerClient } from '../../host/broker.ts';
import { Inbox, type InboxParts } from './inbox.ts';
import { connectorLimits } from './limits.ts';
import { Outage } from './outage.ts';

export interface InboundReaderParts extends InboxParts {
	readonly client: () => BrokerClient;
	/** The name of this instance. */
	readonly instance: string;
}

/**
 * Follows the topic of an inbound connector, and starts again at the stored cursor after any failure. Only the instance that
 * holds a lease reads. A former holder does no harm: the inbox takes only messages that follow its cursor.
 */
export class InboundReader {
	readonly inbox: Inbox;
	readonly #parts: InboundReaderParts;
	readonly #outage: Outage;
	readonly #task: BackgroundTask;

	constructor(parts: InboundReaderParts) {
		const { unit, host, instance } = parts;
		const { database } = unit;
		this.#parts = parts;
		this.inbox = new Inbox(parts);
		this.#outage = new Outage(database.name, parts.telemetry);
		this.#task = new BackgroundTask({
			clock: host.clock,
			// The stored name of the lease must not change.
			lease: taskLease('feed', { database, host, instance, limits: parts.unit.limits }),
			run: () =>
				this.#follow().finally(() => {
					this.#task.wakeIn(databaseLimits.pollIntervalMs * (0.5 + host.random.next()));
				}),
			onError: (error) => {
				if (this.#task.isActive) this.#outage.failed(error);
			},
			onInactive: () => this.#outage.ended(),
		});
	}

	start(): void {
		this.#task.start();
	}

	/** Resolves when the transaction in progress has ended. Close the client too: that ends a wait for messages. */
	close(): Promise<void> {
		return this.#task.close();
	}

	async #follow(): Promise<void> {
		const { client, inbound } = this.#parts;
		const count = connectorLimits.batchSize;
		let after = await this.inbox.cursor();
		if (!this.#task.isActive) return;
		for await (const messages of client().follow(inbound.topic, { after, count })) {
			if (!this.#task.isActive) return;
			if (messages.length > 0 && !(await this.inbox.take(after, messages))) return;
			after = messages.at(-1)?.cursor ?? after;
			this.#outage.ended();
		}
	}
}
