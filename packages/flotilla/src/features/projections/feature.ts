import type { Feature, FeatureParts } from '../../service/feature.ts';
import { ServiceViews } from './service-views.ts';

/** The projections feature: views that follow logs, and `read(…, { after })`. */
export function projections(parts: FeatureParts): Feature {
	const all = parts.services
		.filter((service) => service.projections !== undefined)
		.map((service) => new ServiceViews(service, parts));
	const each = <T>(work: (views: ServiceViews) => Promise<T>): Promise<T[]> =>
		Promise.all(all.map(work));
	return {
		operations: {
			'GET /events/views': async () => (await each((views) => views.progress())).flat(),
			'POST /events/rebuild': async ({ query }) =>
				(await each((views) => views.rebuild(query.get('view') ?? ''))).flat(),
		},
		start: async () => {
			for (const views of all) await views.start();
		},
		ready: async () => void (await each((views) => views.ready())),
		close: async () => void (await each((views) => views.close())),
	};
}
