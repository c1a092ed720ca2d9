import type { FeatureFactory, FeatureInstance } from 'flotilla/feature';
import { type Collector, type CollectorOptions, openCollector } from './collector.ts';

/** A collector that opens and closes with an app. */
export interface EmbeddedCollector {
	/** For `run(app, { telemetry })`. */
	readonly feature: FeatureFactory;
	/** Set once the app runs. If the collector cannot open, the app warns and runs without it. */
	readonly collector: Collector | undefined;
}

/**
 * Keeps the telemetry of an app in its own process. The collector opens after the app has locked and checked its
 * data directory, so an app that fails this check leaves nothing behind. If the port is in use, it takes a free one.
 *
 * @example
 * const { feature } = embeddedCollector({ directory: `${dataDir}/telemetry` });
 * await using fleet = await run(shop, { dataDir, telemetry: feature });
 */
export function embeddedCollector(
	options: Omit<CollectorOptions, 'orFreePort' | 'warn'>,
): EmbeddedCollector {
	let collector: Collector | undefined;
	const feature: FeatureFactory = (parts) => {
		const warn = (warning: string): void => parts.telemetry.log('warn', warning);
		let exporter: FeatureInstance | undefined;
		return {
			start: async () => {
				collector = await openCollector({ ...options, orFreePort: true, warn }).catch(
					({ message }: Error) => void warn(`Telemetry is not kept: ${message}`),
				);
				exporter = collector?.feature(parts);
				await exporter?.start?.();
			},
			close: async () => {
				await exporter?.close?.();
				await collector?.close();
			},
		};
	};
	return {
		feature,
		get collector() {
			return collector;
		},
	};
}
