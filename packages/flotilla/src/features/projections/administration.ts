import { type Administration, administerServices } from '../../admin/administer.ts';
import { ProjectionsAdmin } from './admin-contract.ts';
import type { ServiceProjections } from './service-projections.ts';

/** Implements `ProjectionsAdmin`. @param services By name of the service. */
export function administerProjections(
	services: ReadonlyMap<string, ServiceProjections>,
): Administration {
	return administerServices(ProjectionsAdmin, services, (projections) => ({
		queries: {
			list: async (_, page) =>
				page.slice(await projections.progress(), ({ projection, generation }) => [
					projection,
					generation,
				]),
		},
		commands: {
			rebuild: ({ projection }) => projections.rebuild(projection),
		},
	}));
}
