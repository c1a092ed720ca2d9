import { type Lease, onDemandLease } from '../../database/leases/lease.ts';
import { errorText } from '../../errors/error-text.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { BrokerClient, BrokerMessage } from '../../host/broker.ts';
import { crashedPart } from '../../work/crashed-batch.ts';
import { type RetryPolicy, retryDelayMs } from '../../work/retry-policy.ts';
import { Inbox, type InboxParts } from './inbox.ts';
import { connectorLimits } from './limits.ts';
import { Outage } from './outage.ts';

export interface InboundReaderParts extends InboxParts {
	readonly client: () => BrokerClient;
	/** The name of this instance. */
	readonly instance: string;
}

/** The reader never gives up its topic. */
const policy: Required<RetryPolicy> = {
	maxAttempts: Infinity,
	initialDelayMs: 1_500,
	maxDelayMs: 1_500,
	jitter: 2 / 3,
};

/**
 * Follows the topic of an inbound connector, and starts again at the stored cursor after any failure. While no messages
 * come, all instances wait for them; then only the one that gets a lease continues. A former holder does no harm: the inbox takes only messages that follow its cursor.
 */
export class InboundReader {
	readonly inbox: Inbox;
	readonly #parts: InboundReaderParts;
	readonly #outage: Outage;
	readonly #dropped: { value: number };
	readonly #lease: Lease | undefined;
	readonly #task: BackgroundTask;
	/** Whether the next batch has crashed a process. */
	#hasCrashed = false;
	#isTaking = false;

	constructor(parts: InboundReaderParts) {
		const { unit, host, instance } = parts;
		const { database } = unit;
		this.#parts = parts;
		this.inbox = new Inbox(parts);
		this.#outage = new Outage(database.name, parts.telemetry);
		this.#dropped = parts.telemetry.metrics.counter(
			'flotilla.connector.dropped',
			'Messages that a broker has dropped before an inbound connector read them.',
			{ service: database.name },
		);
		const competitor = { database, host, instance, limits: unit.limits };
		// The stored name of the lease must not change.
		this.#lease = onDemandLease('feed', competitor, () => this.#isTaking);
		this.#task = new BackgroundTask({
			clock: host.clock,
			lease: this.#lease,
			run: async () => {
				await this.#follow();
				this.#task.wakeIn(this.#delayAfter(undefined) ?? 0);
			},
			onError: (error) => {
				if (this.#task.isActive) this.#outage.failed(error);
				this.#task.wakeIn(this.#delayAfter(error) ?? 0);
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
		const { continuity } = this.inbox.database;
		const breaks = continuity?.breaks;
		if (!this.#task.isActive) return;
		// An earlier attempt can only have ended in the first batch.
		let mayHaveRun = true;
		for await (const messages of client().follow(inbound.topic, {
			after,
			count,
			onDropped: this.#onDropped,
		})) {
			if (!this.#task.isActive || continuity?.breaks !== breaks) return;
			if (messages.length > 0) {
				if ((await this.#lease?.claim()) === false) return;
				this.#isTaking = true;
				const taking = mayHaveRun ? this.#retry(after, messages) : this.inbox.take(after, messages);
				if (!(await taking.finally(() => (this.#isTaking = false)))) return;
				mayHaveRun = false;
				after = messages.at(-1)?.cursor;
			}
			this.#outage.ended();
		}
	}

	readonly #onDropped = (messages: number, remedy: string): void => {
		const { unit, inbound, telemetry } = this.#parts;
		this.#dropped.value += messages;
		const fields = { service: unit.database.name, topic: inbound.topic, messages, remedy };
		telemetry.log('warn', 'the broker has dropped messages before they were read', fields);
	};

	/** Like `Inbox.take`, through the attempt log. A message that keeps crashing the process becomes failed work. */
	async #retry(after: string | undefined, messages: readonly BrokerMessage[]): Promise<boolean> {
		const { unit, inbound } = this.#parts;
		const first = messages[0] as BrokerMessage;
		if (messages.length > 1 && this.#hasCrashed) return this.#oneByOne(after, messages);
		try {
			const work = `the message ${first.cursor} of ${inbound.topic}`;
			return await unit.attempts.run(work, () => this.inbox.take(after, messages), {
				isRetriedHere: true,
			});
		} catch (error) {
			const crashed = crashedPart(error, messages.length);
			if (crashed === undefined) throw error;
			this.#hasCrashed = true;
			if (crashed === 'some item') return this.#oneByOne(after, messages);
			if (this.#delayAfter(error) !== undefined) throw error;
			const isKept = await this.inbox.fail(after, first, errorText(error));
			return isKept && this.#oneByOne(first.cursor, messages.slice(1));
		}
	}

	async #oneByOne(after: string | undefined, messages: readonly BrokerMessage[]): Promise<boolean> {
		let cursor = after;
		for (const message of messages) {
			if (!(await this.#retry(cursor, [message]))) return false;
			cursor = message.cursor;
		}
		this.#hasCrashed = false;
		return true;
	}

	#delayAfter(error: unknown): number | undefined {
		return retryDelayMs(policy, { attempts: 1, error }, () => this.#parts.host.random.next());
	}
}
