import type { EventType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { Service } from '../../service/service.ts';

export type EventName<C> =
	C extends Contract<string, infer D> ? keyof NonNullable<D['events']> & string : never;

/** An event of another system, not yet validated. */
export interface ExternalEvent {
	readonly type: string;
	readonly data: unknown;
	/** The schema version of the data, from 1. The inbound connector upcasts an older one, and waits at a newer one. Inferred if absent. */
	readonly schemaVersion?: number;
	/** Messages with the same id count once within 7 days. By default, every stored message is a separate event, and on RabbitMQ so is a redelivery. */
	readonly id?: string;
	/** The trace that subscribers continue (W3C Trace Context). */
	readonly traceparent?: string;
	/** The tenant for which subscribers work, if `tenants` of the inbound connector allows it. */
	readonly tenant?: string;
}

/** The messages that an inbound connector turns into events. */
export interface InboundConnectorOptions<C> {
	/** On NATS, a subject of one stream; it may have wildcards: `warehouse.>`. On RabbitMQ, a queue. Another topic is read from its start. */
	readonly topic: string;
	/** The events of the contract, by the types that the other system uses. The inbound connector skips other types. */
	readonly types: Readonly<Record<string, EventName<C>>>;
	/** Reads messages that are not CloudEvents. If it throws, the inbound connector rejects the message. */
	readonly decode?: (message: BrokerMessage) => ExternalEvent;
	/**
	 * The tenants that messages may name: a list, or `all`. Everybody who can write to the topic can then act for them. With
	 * `ignored`, events have no tenant, whatever their messages say. By default, a message that names a tenant fails.
	 */
	readonly tenants?: readonly string[] | 'all' | 'ignored';
}

/** The options of an inbound connector, checked. */
export interface Inbound {
	readonly topic: string;
	readonly types: ReadonlyMap<string, EventType>;
	readonly tenants?: InboundConnectorOptions<Contract>['tenants'];
	readonly decode: InboundConnectorOptions<Contract>['decode'];
}

export interface InboundService extends Service {
	readonly inbound: Inbound;
}
