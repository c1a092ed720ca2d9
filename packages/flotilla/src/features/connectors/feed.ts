import type { EventType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { Service } from '../../service/service.ts';
import { feedMigration } from './migration.ts';
import { durableEvent, type EventName } from './relay.ts';

/** An event of another system, not yet validated. */
export interface ForeignEvent {
	readonly type: string;
	readonly data: unknown;
	/** The schema version of the data, from 1. The feed upcasts an older one, and waits at a newer one. Inferred if absent. */
	readonly schemaVersion?: number;
	/** Messages with the same id count once within 7 days. When absent, every stored message is another event. */
	readonly id?: string;
	/** The trace that subscribers continue (W3C Trace Context). */
	readonly traceparent?: string;
}

/** The messages that a feed turns into events. */
export interface FeedOptions<C> {
	/** On NATS, a subject of one stream; it may have wildcards: `warehouse.>`. Another topic is read from its start. */
	readonly topic: string;
	/** The events of the contract, by the types that the other system uses. The feed skips other types. */
	readonly types: Readonly<Record<string, EventName<C>>>;
	/** Reads messages that are not CloudEvents. If it throws, the feed rejects the message. */
	readonly decode?: (message: BrokerMessage) => ForeignEvent;
}

/** The options of a feed, checked. */
export interface Feed {
	readonly topic: string;
	readonly types: ReadonlyMap<string, EventType>;
	readonly decode: FeedOptions<Contract>['decode'];
}

export interface FeedService extends Service {
	readonly feed: Feed;
}

/**
 * Makes a service that stands for another system: it reads a topic of the `broker` of `run()` from its oldest message,
 * and emits each message once, in order, as an event of the contract. Other services subscribe as to any emitter.
 * It keeps messages that do not match the contract for `flotilla feeds`, and goes on.
 *
 * @param contract Has events, and no operations.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the topic is malformed, or `types` names no durable event.
 * @example
 * app('shop', [orders, feed(Warehouse, { topic: 'warehouse.>', types: { 'com.acme.shipped': 'shipped' } })]);
 */
export function feed<C extends Contract>(contract: C, options: FeedOptions<C>): Service {
	const { topic, decode } = options;
	const user = `The feed '${contract.name}'`;
	if (!/^[!-~]+$/.test(topic ?? '')) {
		const message = `${user} has the topic '${topic}', but needs printable ASCII without spaces.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const types = new Map(
		Object.entries(options.types).map(([type, name]) => [type, durableEvent(user, contract, name)]),
	);
	const service: FeedService = {
		'~flotilla': 'service',
		contract,
		needs: {},
		migrations: [feedMigration],
		settings: undefined,
		feed: { topic, types, decode },
		implement: () => ({}),
	};
	return service;
}
