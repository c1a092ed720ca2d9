import { isTenant } from '../../context/principal.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Service } from '../../service/service.ts';
import type { InboundConnectorOptions, InboundService } from './definition.ts';
import { connectors } from './feature.ts';
import { inboundMigration } from './migration.ts';
import { durableEvent } from './outbound.ts';

/**
 * Makes a service that stands for another system: it reads a topic of the `broker` of `run()` from its oldest message,
 * and emits each message once, in order, as an event of the contract. Other services subscribe as to any emitter.
 * It keeps messages that do not match the contract for `flotilla work`, and continues.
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
	const { topic, decode, tenants = [] } = options;
	const user = `The inbound connector '${contract.name}'`;
	if (!/^[!-~]+$/.test(topic ?? '')) {
		const message = `${user} has the topic '${topic}', but needs printable ASCII without spaces.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const isList = Array.isArray(tenants) && tenants.every(isTenant);
	if (!isList && tenants !== 'all' && tenants !== 'ignored') {
		const message = `${user} needs a list of tenants, 'all' or 'ignored' as its \`tenants\`.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const types = new Map(
		Object.entries(options.types).map(([type, name]) => [type, durableEvent(user, contract, name)]),
	);
	const service: InboundService = {
		'~flotilla': 'service',
		contract,
		needs: {},
		uses: [connectors],
		migrations: [inboundMigration],
		settings: undefined,
		inbound: { topic, types, decode, tenants },
		implement: () => ({}),
	};
	return service;
}
