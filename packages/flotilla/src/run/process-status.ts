import { processUsage, thisProcess } from '../node/process.ts';
import { addressesServed } from '../service/app.ts';
import type { FeatureInstance, FeatureParts } from '../service/feature.ts';

/** A feature: `GET /process` describes this process and its ways to others, for `flotilla status`. */
export function processStatus({ app, services, peers, host }: FeatureParts): FeatureInstance {
	const startedAtMs = host.clock.wallMs();
	const status = async (): Promise<readonly object[]> => [
		{
			app: app.name,
			instance: peers.instance,
			processId: thisProcess().id,
			serves: addressesServed(services),
			startedAtMs,
			endpoint: peers.address ? `${peers.address.host}:${peers.address.port}` : null,
			busyMs: Math.round(thisProcess().busyMs),
			...processUsage(),
			links: peers.instances?.links ?? [],
		},
	];
	return { operations: { 'GET /process': status } };
}
