import type { Feature, FeatureParts } from '../../service/feature.ts';
import { ServiceProjections } from './service-projections.ts';

/** The projections feature: projections that follow logs, and `read(…, { after })`. */
export function projections(parts: FeatureParts): Feature {
	const all = parts.services
		.filter((service) => service.projections !== undefined)
		.map((service) => new ServiceProjections(service, parts));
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
