import type { CallContext } from '../call/call-context.ts';
import type { CallPipeline } from '../call/call-pipeline.ts';
import type { ExternalApi, ExternalClient } from '../call/external-api.ts';
import { ExternalCalls } from '../call/external-calls.ts';
import { reportOpenCircuits } from '../call/resilient-callers.ts';
import type { FeatureInstance, FeatureParts } from '../service/feature.ts';
import { loggerOf } from '../service/running-service.ts';
import { SentCommand } from '../work/sent-commands.ts';

interface ExternalApiParts extends Pick<FeatureParts, 'host' | 'telemetry' | 'limits' | 'units'> {
	readonly calls: CallPipeline;
	/** By name of the contract. */
	readonly settings: ReadonlyMap<string, unknown>;
}

/** Lets the services of a process call external APIs. */
export function externalApisFeature(
	apis: readonly ExternalApi[],
	parts: ExternalApiParts,
): FeatureInstance {
	const { host, telemetry, limits, calls, settings, units } = parts;
	const sendOnce = (call: CallContext, send: () => Promise<unknown>): Promise<unknown> => {
		// A service without a database has only commands that it has declared idempotent.
		const unit = units.get(call.peer ?? '');
		return unit === undefined ? send() : new SentCommand(call, unit, host).sendOnce(send);
	};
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
					sendOnce,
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
