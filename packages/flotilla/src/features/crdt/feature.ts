import type { Crdt } from '@flotilla/protocols/crdt';
import { ownerOf, type TenantOptions } from '../../context/tenant-ids.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Feature } from '../../service/uses.ts';
import { checkServes } from '../../transport/discovery/check-serves.ts';
import { type Fields, fieldsOf, text } from '../../transport/fields.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { differenceHandler, digestsHandler, Exchange } from './exchange.ts';
import { crdtLimits } from './limits.ts';
import { TenantReplica } from './tenant-replica.ts';

/** The member that `crdts` adds to the environment. */
export interface CrdtEnvironment {
	/**
	 * Declares a value that each instance of this service keeps, reads and writes on its own, also during a partition:
	 * `const views = crdt('views', mapOf(counter))`. The instances converge when they reach each other.
	 *
	 * A write resolves when it is on the disk of this instance. It belongs to no transaction, so a retried command
	 * repeats it. It rejects with `FLOTILLA_CRDT_FULL` beyond 64 KiB, which each key of a map has for itself.
	 *
	 * @param name 1 to 255 characters. Another type under the same name is another value.
	 * @param options By default each tenant has its own value. With `tenant`, a handler gets that tenant's value of a declared CRDT.
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the name or type is invalid, or the service has started.
	 */
	crdt<Handle>(name: string, type: Crdt<Handle>, options?: TenantOptions): Handle;
}

/**
 * Adds `crdt` to a service. A service that declares no value has no file, no timer and no messages.
 *
 * @example
 * service(Pages, { uses: [crdts] }, ({ crdt }) => …);
 */
export const crdts: Feature<{ readonly environment: CrdtEnvironment }> = feature({
	name: 'crdts',
	create,
});

function create(parts: FeatureParts): FeatureInstance<CrdtEnvironment> {
	const exchanges = new Map<string, Exchange>();
	const declared = new Set<string>();
	let hasStarted = false;

	const declare = <Handle>(
		service: string,
		name: string,
		{ type, options }: { readonly type: Crdt<Handle>; readonly options: TenantOptions | undefined },
	): Handle => {
		// With the type in its path, a version that changes the type never reads the old entries.
		const root = `${name}: ${type?.name}`;
		const isView = ownerOf(undefined, options).isStated && declared.has(`${service}/${root}`);
		const problem =
			hasStarted && !isView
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
		declared.add(`${service}/${root}`);
		return type.open(new TenantReplica(exchange.store, options), [root]);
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
			crdt: (name, type, options) => declare(contract.name, name, { type, options }),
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
