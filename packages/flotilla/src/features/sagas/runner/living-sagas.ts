import { tenantOfId } from '../../../context/tenant-ids.ts';
import type { Peers } from '../../../transport/discovery/peers.ts';

/** The handler that says which sagas of a service have not ended. */
export const livingSagasHandler = 'living-sagas';

/** Asks the services of sagas which of these have not ended. A saga whose service cannot be asked counts as living. */
export async function livingSagas(
	sagas: readonly string[],
	peers: Pick<Peers, 'requestFor' | 'routes'>,
): Promise<ReadonlySet<string>> {
	const byService = Map.groupBy(sagas, (saga) => saga.slice(0, saga.indexOf('/')));
	const questions = [...byService].flatMap(([service, all]) => {
		const isSharded = peers.routes.isSharded(service);
		const byTenant = Map.groupBy(all, (saga) => (isSharded ? tenantOfId(saga) : undefined));
		return [...byTenant].map(([tenant, ofService]) => ({ service, tenant, ofService }));
	});
	const living = questions.map(async ({ service, tenant, ofService }) => {
		try {
			const body = JSON.stringify({ service, sagas: ofService });
			const response = await peers.requestFor({ service, tenant }, livingSagasHandler, body);
			return JSON.parse(new TextDecoder().decode(response)) as readonly string[];
		} catch {
			return ofService;
		}
	});
	return new Set((await Promise.all(living)).flat());
}
