import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Feature } from '../../service/uses.ts';
import { marksMigration, projectionsMigration } from './migration.ts';
import { ServiceProjections } from './service-projections.ts';

/**
 * Runs the projections of a service, and makes `read(…, { after })` wait for them. Each projection brings this feature
 * along. List it in `uses` only after removing a service's last projection: it then drops the tables that remain.
 */
export const projections: Feature = feature({
	name: 'projections',
	migrations: [projectionsMigration, marksMigration],
	create,
});

function create(parts: FeatureParts): FeatureInstance {
	const byService = new Map(
		parts.services.map((service) => [
			service.contract.name,
			new ServiceProjections(service, parts),
		]),
	);
	const all = [...byService.values()];
	const each = <T>(work: (projections: ServiceProjections) => Promise<T>): Promise<T[]> =>
		Promise.all(all.map(work));
	return {
		admin: async () => (await import('./administration.ts')).administerProjections(byService),
		failedWork: async () => (await import('./failed-projections.ts')).failedProjections(byService),
		start: async () => {
			for (const projections of all) await projections.start();
		},
		ready: async () => void (await each((projections) => projections.ready())),
		close: async () => void (await each((projections) => projections.close())),
	};
}
