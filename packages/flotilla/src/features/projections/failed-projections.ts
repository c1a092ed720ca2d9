import type { FailedWork } from '../../admin/failed-work.ts';
import {
	type FailedWorkStores,
	failedWorkStores,
	stillFailed,
} from '../../admin/failed-work-store.ts';
import { failedProjectionId, failureStateOf, type Generation } from './generations.ts';
import type { ServiceProjections } from './service-projections.ts';

/** The failed projections for `flotilla work`. @param services By name of the service. */
export function failedProjections(
	services: ReadonlyMap<string, ServiceProjections>,
): FailedWorkStores {
	return failedWorkStores('projection', services, (projections, service) => {
		const { store } = projections;
		const failed = async (): Promise<readonly Generation[]> =>
			(await store.list()).filter(({ state, error }) => state !== 'retired' && error !== undefined);
		const rebuild = (id: string): string =>
			`\`flotilla events rebuild ${service}/${id.slice(0, id.lastIndexOf('/'))}\``;
		return {
			list: async ({ state, ids }, page) => {
				const wanted = (await failed())
					.map(described)
					.filter(
						(work) => work.state === (state ?? work.state) && (ids?.includes(work.id) ?? true),
					);
				return page.slice(wanted, (work) => [work.id]);
			},
			details: async () => ({}),
			retry: async (ids) => {
				for (const generation of await failed())
					if (ids.includes(failedProjectionId(generation))) await store.retry(generation);
				projections.reloadEverywhere();
				return [];
			},
			discard: async (id) => {
				throw stillFailed(
					`A projection cannot skip an event. Fix its handler, then run \`flotilla work retry ${id}\` or ${rebuild(id)}.`,
				);
			},
		};
	});
}

function described(generation: Generation): FailedWork {
	const { projection, attempts, error = '' } = generation;
	return {
		kind: 'projection',
		id: failedProjectionId(generation),
		name: projection,
		state: failureStateOf(generation),
		attempts,
		error,
	};
}
