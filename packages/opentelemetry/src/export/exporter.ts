import type { FeatureInstance, FeatureParts } from 'flotilla/feature';
import { BackgroundTask } from 'flotilla/feature';
import type { Batch } from '../batch.ts';
import { limits } from '../limits.ts';
import { type ExportBatch, ExportQueue } from './export-queue.ts';
import { Recording, type RunIdentity } from './recording.ts';

/** A feature that sends the telemetry of its process in the background. No call waits for it. */
export function exporter(
	parts: FeatureParts,
	identity: RunIdentity,
	pack: (batch: Batch) => readonly ExportBatch[],
): Required<Pick<FeatureInstance, 'start' | 'close'>> {
	const { clock } = parts.host;
	const recording = new Recording(parts, identity);
	const queue = new ExportQueue({
		clock,
		dropped: (reason, count) => recording.dropped(reason, count),
		warn: (error) =>
			parts.telemetry.log('warn', 'telemetry does not reach its collector', { error }),
	});
	let metricsDueMs = 0;
	const take = (withMetrics: boolean): void => {
		if (withMetrics) metricsDueMs = clock.monotonicMs() + limits.exportMetricsMs;
		for (const parcel of pack(recording.take(withMetrics))) if (parcel.count > 0) queue.add(parcel);
	};
	const task = new BackgroundTask({
		clock,
		intervalMs: limits.exportMs,
		run: () => {
			take(clock.monotonicMs() >= metricsDueMs);
			// A slow collector must not keep the recording from being emptied.
			void queue.send();
		},
	});
	return {
		start: async () => task.start(limits.exportMs),
		close: async () => {
			if (!task.isActive) return;
			await task.close();
			take(true);
			await queue.close();
		},
	};
}
