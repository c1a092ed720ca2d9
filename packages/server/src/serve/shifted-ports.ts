import type { Address } from 'flotilla/run';
import { addressOf, formatAddress } from '../config/address.ts';
import type { Settings } from '../config/config.ts';
import type { ConfigSources } from '../config/read-config.ts';
import { defined } from './defined.ts';

/** The overrides that give a further instance on this machine the ports after the configured ones. Port 0 stays, because it means any. */
export function shiftedPorts(
	{ transport, operations, mesh }: Settings,
	by: number,
): Required<Pick<ConfigSources, 'flags' | 'environment'>> {
	const shifted = (given: string | Address | false | undefined): string | undefined => {
		const address = given ? addressOf(given) : undefined;
		return address && formatAddress({ ...address, port: address.port && address.port + by });
	};
	return {
		flags: defined({ listen: shifted(transport?.listen), operations: shifted(operations) }),
		environment: mesh?.grpcPort ? { FLOTILLA_MESH_PORT: `${mesh.grpcPort + by}` } : {},
	};
}
