import type { Crdt } from '@flotilla/protocols/crdt';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Feature, FeatureParts } from '../../service/feature.ts';
import { checkServes } from '../../transport/discovery/check-serves.ts';
import { type Fields, fieldsOf, text } from '../../transport/fields.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { differenceHandler, digestsHandler, Exchange } from './exchange.ts';
import { crdtLimits } from './limits.ts';

/** Gives each service `crdt`. A service that declares no value has no file, no timer and no messages. */
export function crdtFeature(parts: FeatureParts): Feature {
	const exchanges = new Map<string, Exchange>();
	let hasStarted = false;

	const declare = (service: string, name: string, type: Crdt<unknown>): unknown => {
		const problem = hasStarted
			? 'must be declared before its handlers, not in one'
			: problemOf(name, type);
		if (problem !== undefined) {
			throw new FlotillaError(
				'FLOTILLA_SERVICE_INVALID',
				`The CRDT '${name}' of ${service} ${problem}.`,
			);
		}
		const exchange = exchanges.get(service) ?? new Exchange(parts, service);
		exchanges.set(service, exchange);
		// With the type in its path, a version that changes the type never reads the old entries.
		return type.open(exchange.store, [`${name}: ${type.name}`]);
	};

	const exchangeOf = (request: Fields, peer: Peer): Exchange => {
		const service = text(request, 'service');
		checkServes(peer, service, 'exchange its CRDTs');
		const exchange = exchanges.get(service);
		if (exchange !== undefined) return exchange;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', `${service} has no CRDTs in this process.`);
	};

	return {
		handlers: {
			[differenceHandler]: checkingPeer<PeerHandler>(async (body, peer) => {
				if (peer.instance === parts.peers.instance) return '';
				const message = fieldsOf(body);
				await exchangeOf(message, peer).take(message);
				return '';
			}),
			[digestsHandler]: checkingPeer<PeerHandler>((body, peer) => {
				const request = fieldsOf(body);
				return exchangeOf(request, peer).compare(request);
			}),
		},
		environmentOf: ({ contract }) => ({
			crdt: (name: string, type: Crdt<unknown>) => declare(contract.name, name, type),
		}),
		async start() {
			hasStarted = true;
			for (const exchange of exchanges.values()) await exchange.start();
		},
		async close() {
			for (const exchange of exchanges.values()) await exchange.close();
		},
	};
}

function problemOf(name: string, type: Crdt<unknown>): string | undefined {
	if (typeof name !== 'string' || name === '' || name.length > crdtLimits.nameLength) {
		return `needs a name of 1 to ${crdtLimits.nameLength} characters`;
	}
	return typeof type?.open === 'function'
		? undefined
		: 'needs a type: counter, set, register() or mapOf(…)';
}
