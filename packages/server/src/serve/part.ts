import { fileRegistry, type RunOptions } from 'flotilla/run';
import { addressOf, type Settings } from '../config/schema.ts';

/** The part of an app that one process runs. */
export interface Part {
	readonly options: Pick<RunOptions, 'serve' | 'transport'>;
	/** Whether clients reach the app here. Processes that run some of the services have no gateway. */
	readonly hasGateway: boolean;
}

/** Returns the part that the settings describe: the whole app without them. */
export function partOf(settings: Settings): Part {
	const { serve, registry, listen, fleetToken, zone, release, weight } = settings;
	const services = servicesOf(serve);
	const hasGateway = services === undefined || services.length === 0;
	const serving = services !== undefined && { serve: services };
	if (
		registry === undefined &&
		services === undefined &&
		(settings.member ?? settings.mesh) === undefined
	)
		return { options: {}, hasGateway };
	const listenAt = addressOf(listen);
	const transport = {
		...(registry && { registry: typeof registry === 'string' ? fileRegistry(registry) : registry }),
		...(services?.length !== 0 && listenAt && { listen: listenAt }),
		...(fleetToken !== undefined && { token: fleetToken }),
		...(zone !== undefined && { zone }),
		...(release !== undefined && { release }),
		...(weight !== undefined && { weight }),
	};
	return { options: { ...serving, transport }, hasGateway };
}

function servicesOf(serve: Settings['serve']): readonly string[] | undefined {
	if (typeof serve !== 'string') return serve;
	return serve === 'none' ? [] : serve.split(',').map((name) => name.trim());
}
