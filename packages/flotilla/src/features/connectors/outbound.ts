import type { EventType } from '../../contract/compile-events.ts';
import { type Contract, contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Needs } from '../../service/transaction.ts';
import type { EventName } from './definition.ts';
import { connectors } from './feature.ts';

/** The events that an outbound connector publishes, and their topic. */
export interface OutboundConnectorOptions<N extends Needs> {
	/** Words of `a-z`, `A-Z`, `0-9`, `_` and `-`, joined by dots. On NATS, the start of the subjects: `shop.orders.v1.placed`. On RabbitMQ, an exchange. */
	readonly topic: string;
	/** The emitting services. */
	readonly from: N;
	/** The names of their events that leave the fleet. */
	readonly events: { readonly [Name in keyof N]: readonly EventName<N[Name]>[] };
}

/**
 * Makes a service that publishes events to the `broker` of `run()` as CloudEvents: at least once, in order for each
 * key, with the same id each time. It reads the logs of the emitters like a subscriber, and needs no database. While
 * the broker is unavailable, the events wait in these logs.
 *
 * @param name The name of the service, by the rules for contracts.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the topic is malformed, or an event is in no log.
 * @example
 * app('shop', [orders, outboundConnector('partners', { topic: 'shop', from: { orders: Orders }, events: { orders: ['placed'] } })]);
 */
export function outboundConnector<const N extends Needs>(
	name: string,
	options: OutboundConnectorOptions<N>,
): Service {
	const { topic, from } = options;
	if (!/^[\w-]+(?:\.[\w-]+)*$/.test(topic ?? '')) {
		const message = `The outbound connector '${name}' has the topic '${topic}', but needs words that are joined by dots.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const events = Object.entries<readonly string[]>(options.events).flatMap(([need, names]) =>
		names.map((event) => durableEvent(`The outbound connector '${name}'`, from[need], event)),
	);
	return {
		'~flotilla': 'service',
		contract: contract(name, { version: 1 }),
		needs: from,
		uses: [connectors],
		migrations: undefined,
		settings: undefined,
		outbound: { topic, events },
		implement: ({ publish }: Required<AnyImplementation>) => ({ publish }),
	};
}

/** Finds an event that the log of its emitter keeps. @param user Begins the message of the error. */
export function durableEvent(user: string, emitter: Contract | undefined, name: string): EventType {
	const type = emitter?.events.get(name);
	if (type?.reach === 'durable') return type;
	const reason =
		type === undefined ? 'the contract lacks' : "is not stored: its reach is 'every instance'";
	const message = `${user} names the event '${name}', which ${reason}.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
