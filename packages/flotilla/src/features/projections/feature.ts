import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Feature } from '../../service/uses.ts';
import { ServiceProjections } from './service-projections.ts';

/**
 * Runs the projections of a service, and makes `read(…, { after })` wait for them. Each projection brings this feature
 * along. List it in `uses` only after removing a service's last projection: it then drops the tables that remain.
 */
export const projections: Feature = feature({ name: 'projections', create });

function create(parts: FeatureParts): FeatureInstance {
	const all = parts.services.map((service) => new ServiceProjections(service, parts));
	const each = <T>(work: (projections: ServiceProjections) => Promise<T>): Promise<T[]> =>
		Promise.all(all.map(work));
	return {
		operations: {
			'GET /events/projections': async () =>
				(await each((projections) => projections.progress())).flat(),
			'POST /events/rebuild': async ({ query }) =>
				(await each((projections) => projections.rebuild(query.get('projection') ?? ''))).flat(),
		},
		start: async () => {
			for (const projections of all) await projections.start();
		},
		ready: async () => void (await each((projections) => projections.ready())),
		close: async () => void (await each((projections) => projections.close())),
	};
}
