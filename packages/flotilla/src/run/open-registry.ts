import { FlotillaError } from '../errors/flotilla-error.ts';
import {
	DatabaseRegistry,
	type DatabaseRegistryParts,
} from '../transport/discovery/database-registry.ts';
import type { TransportOptions } from '../transport/discovery/peers.ts';

const UNSPECIFIED: ReadonlySet<string> = new Set(['0.0.0.0', '::', '[::]']);

/**
 * Checks whether a process can find the others, and they it, before anything is opened.
 *
 * @param isEmbedded Whether no database server is given.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export function checkRegistry(transport: TransportOptions | undefined, isEmbedded: boolean): void {
	if (transport === undefined || transport.registry !== undefined) return;
	if (isEmbedded) {
		reject(
			"This process would not find the others: neither a 'registry' nor a database server lists them. Set either",
		);
	}
	const { listen, weight = 1 } = transport;
	if (listen !== undefined && UNSPECIFIED.has(listen.host)) {
		reject(
			`'transport.listen' is ${listen.host}, which the registry cannot advertise to other processes. Set the address of this machine`,
		);
	}
	if (!(weight > 0)) reject(`'transport.weight' is ${weight}, but must be above 0`);
}

/**
 * Opens the registry on the database server, unless the transport has another one that lists everything.
 *
 * @param isMixed Whether that other one may list only the services that other apps run.
 */
export async function openRegistry(
	transport: TransportOptions | undefined,
	isMixed: boolean,
	parts: Omit<DatabaseRegistryParts, 'transport'>,
): Promise<DatabaseRegistry | undefined> {
	if (transport === undefined) return undefined;
	if (transport.registry !== undefined) {
		const { listen } = transport;
		if (!isMixed || (listen !== undefined && UNSPECIFIED.has(listen.host))) return undefined;
	}
	return DatabaseRegistry.open({ ...parts, transport });
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `${reason}.`);
}
