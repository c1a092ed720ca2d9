import type { CallPipeline } from '../call/call-pipeline.ts';
import type { ExternalApi, ExternalClient } from '../call/external-api.ts';
import { ExternalCalls } from '../call/external-calls.ts';
import { reportOpenCircuits } from '../call/resilient-callers.ts';
import type { FeatureInstance, FeatureParts } from '../service/feature.ts';
import { loggerOf } from '../service/running-service.ts';

interface ExternalApiParts extends Pick<FeatureParts, 'host' | 'telemetry' | 'limits'> {
	readonly calls: CallPipeline;
	/** By name of the contract. */
	readonly settings: ReadonlyMap<string, unknown>;
}

/** Lets the services of a process call external APIs. */
export function externalApisFeature(
	apis: readonly ExternalApi[],
	parts: ExternalApiParts,
): FeatureInstance {
	const { host, telemetry, limits, calls, settings } = parts;
	const clients: ExternalClient[] = [];
	return {
		async load() {
			for (const api of apis) {
				const { name } = api.contract;
				const client = await api.open(settings.get(name) as never);
				clients.push(client);
				const { operations, caller } = new ExternalCalls(api, client, {
					host,
					limits,
					log: loggerOf(telemetry, name),
				});
				for (const operation of operations) calls.registerExternal(operation);
				telemetry.metrics.observe(() => reportOpenCircuits(telemetry.metrics, name, [caller]));
			}
		},
		async close() {
			for (const client of clients) client.close();
		},
	};
}
