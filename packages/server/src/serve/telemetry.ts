import { join } from 'node:path';
import type { EmbeddedCollector } from '@flotilla/opentelemetry/collector';
import type { Settings } from '../config/config.ts';

/** The directory of a collector in a data directory. */
export function telemetryDirectory(dataDir: string): string {
	return join(dataDir, 'telemetry');
}

/** Creates the configured exporter or collector, and imports only its code. */
export async function telemetryOf(
	settings: Settings,
	dataDir: string,
): Promise<EmbeddedCollector | undefined> {
	const { serve, transport: { release } = {}, alertWebhook: webhook } = settings;
	// Alerts need a store. That of a part of an app would have only parts of traces.
	const { telemetry = webhook !== undefined && serve === undefined ? 'local' : 'off' } = settings;
	if (telemetry === 'off') return undefined;
	if (typeof telemetry === 'function') return { feature: telemetry, collector: undefined };
	const run = runId();
	if (telemetry !== 'local') {
		const { openTelemetry } = await import('@flotilla/opentelemetry');
		return { feature: openTelemetry({ url: telemetry, run, release }), collector: undefined };
	}
	const { embeddedCollector } = await import('@flotilla/opentelemetry/collector');
	return embeddedCollector({ directory: telemetryDirectory(dataDir), run, release, webhook });
}

/** The id of this start of the app. Child processes and threads inherit it. */
export function runId(): string {
	process.env.FLOTILLA_RUN_ID ||= crypto.randomUUID();
	return process.env.FLOTILLA_RUN_ID;
}
