// Routes to the processes on other machines that no registry lists.

import { httpRoute } from '../admin/http-route.ts';
import { brokenRoute, type NamedRoute } from '../admin/route.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Tokens } from '../host/secrets.ts';
import { meshFetch } from '../node/mesh-fetch.ts';
import type { GroupMember } from '../service/database-group.ts';
import { gatewayIdentity, type Mesh } from '../transport/mesh.ts';
import type { RunOptions } from './run-options.ts';

/** A gateway accepts no connections of the transport, so its route leads to its operations port. */
export async function gatewayRoutes(
	find: RunOptions['adminGateways'],
	token: Tokens | undefined,
	mesh: Mesh | undefined,
): Promise<readonly NamedRoute[]> {
	if (find === undefined || token === undefined) return [];
	const services = [gatewayIdentity];
	const fetch = mesh && meshFetch(() => mesh.tls.authority ?? '');
	try {
		return (await find()).map((url) =>
			httpRoute({ url, name: url, token, services, forward: false, fetch }),
		);
	} catch (error) {
		return [brokenRoute({ name: 'adminGateways', services }, error)];
	}
}

/** A member belongs to its group until it is replaced, so one that has stopped is missing. */
export function absentMemberRoutes(
	member: GroupMember | undefined,
	services: readonly string[],
): readonly NamedRoute[] {
	return (member?.roster.absent() ?? []).map((name) => {
		const error = new FlotillaError('FLOTILLA_UNAVAILABLE', `The member ${name} does not respond.`);
		return brokenRoute({ name, services }, error);
	});
}
