import type { App } from 'flotilla';
import type { Projection } from 'flotilla/projections';

/**
 * In every second seed, makes projections read their logs in the opposite order. The platform promises no order between
 * services, but a rebuild takes that of the handlers, which is usually the one that their author expects.
 */
export function withSourceOrderOf(seed: number, app: App): App {
	if (seed % 2 === 1) return app;
	const services = app.services.map((service) => ({
		...service,
		projections: service.projections?.map((one) => reversed(one as Projection)),
	}));
	return { ...app, services };
}

function reversed(projection: Projection): Projection {
	const bySource = Map.groupBy(projection.handlers, ([, { type }]) => type.service);
	return { ...projection, handlers: new Map([...bySource.values()].reverse().flat()) };
}
