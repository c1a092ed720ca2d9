import type { EventType } from '../../contract/compile-events.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerMessage } from '../../host/broker.ts';
import type { Service } from '../../service/service.ts';
import { inboundMigration } from './migration.ts';
import { durableEvent, type EventName } from './outbound.ts';

/** An event of another system, not yet validated. */
export interface ExternalEvent {
	readonly type: string;
	readonly data: unknown;
	/** The schema version of the data, from 1. The inbound connector upcasts an older one, and waits at a newer one. Inferred if absent. */
	readonly schemaVersion?: number;
	/** Messages with the same id count once within 7 days. When absent, every stored message is another event. */
	readonly id?: string;
	/** The trace that subscribers continue (W3C Trace Context). */
	readonly traceparent?: string;
}

/** The messages that an inbound connector turns into events. */
export interface InboundConnectorOptions<C> {
	/** On NATS, a subject of one stream; it may have wildcards: `warehouse.>`. Another topic is read from its start. */
	readonly topic: string;
	/** The events of the contract, by the types that the other system uses. The inbound connector skips other types. */
	readonly types: Readonly<Record<string, EventName<C>>>;
	/** Reads messages that are not CloudEvents. If it throws, the inbound connector rejects the message. */
	readonly decode?: (message: BrokerMessage) => ExternalEvent;
}

/** The options of an inbound connector, checked. */
export interface Inbound {
	readonly topic: string;
	readonly types: ReadonlyMap<string, EventType>;
	readonly decode: InboundConnectorOptions<Contract>['decode'];
}

export interface InboundService extends Service {
	readonly inbound: Inbound;
}

/**
 * Makes a service that stands for another system: it reads a topic of the `broker` of `run()` from its oldest message,
 * and emits each message once, in order, as an event of the contract. Other services subscribe as to any emitter.
 * It keeps messages that do not match the contract for `flotilla connectors`, and goes on.
 *
 * @param contract Has events, and no operations.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the topic is malformed, or `types` names no durable event.
 * @example
 * app('shop', [orders, inboundConnector(Warehouse, { topic: 'warehouse.>', types: { 'com.acme.shipped': 'shipped' } })]);
 */
export function inboundConnector<C extends Contract>(
	contract: C,
	options: InboundConnectorOptions<C>,
): Service {
	const { topic, decode } = options;
	const user = `The inbound connector '${contract.name}'`;
	if (!/^[!-~]+$/.test(topic ?? '')) {
		const message = `${user} has the topic '${topic}', but needs printable ASCII without spaces.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const types = new Map(
		Object.entries(options.types).map(([type, name]) => [type, durableEvent(user, contract, name)]),
	);
	const service: InboundService = {
		'~flotilla': 'service',
		contract,
		needs: {},
		migrations: [inboundMigration],
		settings: undefined,
		inbound: { topic, types, decode },
		implement: () => ({}),
	};
	return service;
}
