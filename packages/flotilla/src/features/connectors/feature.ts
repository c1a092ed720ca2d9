import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerClient } from '../../host/broker.ts';
import { limits } from '../../limits.ts';
import type { Feature, FeatureParts, OperationsHandler } from '../../service/feature.ts';
import type { Service } from '../../service/service.ts';
import { requireDatabase } from '../../work/calling-context.ts';
import type { LogEvent } from '../events/log.ts';
import { toCloudEvent } from './cloud-event.ts';
import type { FeedService } from './feed.ts';
import { FeedReader } from './feed-reader.ts';
import { Outage } from './outage.ts';

/** The feature that runs relays and feeds. They share one client of the broker. */
export class Brokers implements Feature {
	readonly operations: Readonly<Record<string, OperationsHandler>> = {
		'GET /feeds/rejected': async () => {
			const lists = [...this.#feeds].map(async ([service, { inbox }]) =>
				(await inbox.rejected()).map((message) => ({ service, ...message })),
			);
			return (await Promise.all(lists)).flat();
		},
		'POST /feeds/retry': ({ query }) => this.#decide(query, 'retry'),
		'POST /feeds/drop': ({ query }) => this.#decide(query, 'drop'),
	};
	readonly #parts: FeatureParts;
	readonly #feeds = new Map<string, FeedReader>();
	#opened: BrokerClient | undefined;
	#closed = false;

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		const { services, units, host, telemetry } = parts;
		const { instance } = parts.peers;
		const client = (): BrokerClient => this.#client();
		for (const { contract, feed } of services.filter((one): one is FeedService => 'feed' in one)) {
			const unit = requireDatabase(units.get(contract.name), contract.name);
			this.#feeds.set(
				contract.name,
				new FeedReader({ feed, unit, host, telemetry, client, instance }),
			);
		}
	}

	environmentOf({ contract: { name }, relays }: Service): object {
		if (relays === undefined) return {};
		const { app, telemetry } = this.#parts;
		const outage = new Outage(name, telemetry);
		const publish = async (event: LogEvent): Promise<void> => {
			try {
				await this.#client().publish(relays.topic, toCloudEvent(app.name, event));
				outage.ended();
			} catch (cause) {
				// Only an event's own failure may park its key.
				if (isFlotillaError(cause, 'FLOTILLA_BODY_TOO_LARGE')) throw cause;
				if (!this.#closed) outage.failed(cause);
				const message = `The relay '${name}' cannot publish: ${cause}`;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause, effect: 'unknown' });
			}
		};
		return { publish };
	}

	async start(): Promise<void> {
		for (const feed of this.#feeds.values()) feed.start();
	}

	async close(): Promise<void> {
		this.#closed = true;
		await Promise.all([...this.#feeds.values(), this.#opened].map((one) => one?.close()));
	}

	#client(): BrokerClient {
		const { broker, telemetry } = this.#parts;
		if (this.#closed) throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'This process is stopping.');
		if (broker === undefined) {
			const message =
				"This process has no 'broker'. Configure one, such as nats({ servers }) of @flotilla/nats.";
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
		this.#opened ??= broker.open((facts) =>
			telemetry.log('info', 'connected to the broker', facts),
		);
		return this.#opened;
	}

	/** Retries or drops the rejected messages of a feed: the one at `cursor`, or `all`. */
	async #decide(query: URLSearchParams, action: 'retry' | 'drop'): Promise<readonly object[]> {
		const feed = query.get('feed') ?? '';
		const inbox = this.#feeds.get(feed)?.inbox;
		if (inbox === undefined) return [];
		const decided: object[] = [];
		const kept = (await inbox.rejected()).map(({ cursor }) => cursor);
		const wanted = kept.filter((cursor) => [cursor, 'all'].includes(query.get('cursor') ?? ''));
		while (wanted.length > 0) {
			const cursors = wanted.splice(0, limits.feedMessagesAtOnce);
			const outcomes = await inbox[action](cursors);
			decided.push(
				...outcomes.map((outcome, at) => ({ service: feed, cursor: cursors[at], outcome })),
			);
		}
		return decided;
	}
}
