import { join } from 'node:path';
import type { Collector, EmbeddedCollector } from '@flotilla/opentelemetry/collector';
import type { Settings } from '../config/schema.ts';
import { paintError } from '../terminal/paint.ts';
import { printable } from '../terminal/printable.ts';

/** The folder of a collector in a data folder. */
export function telemetryFolder(data: string): string {
	return join(data, 'telemetry');
}

/**
 * Chooses where a process puts its telemetry. Without a setting, a whole app keeps its own. A part of an app keeps
 * none, because it would have only parts of traces.
 */
export async function telemetryOf(
	settings: Settings,
	data: string,
): Promise<EmbeddedCollector | undefined> {
	const { telemetry: url, release, serve, alertWebhook: webhook } = settings;
	if (url === 'off' || (url === undefined && serve !== undefined)) return undefined;
	const run = runId();
	if (url !== undefined) {
		const { openTelemetry } = await import('@flotilla/opentelemetry');
		return { feature: openTelemetry({ url, run, release }), collector: undefined };
	}
	const { embeddedCollector } = await import('@flotilla/opentelemetry/collector');
	return embeddedCollector({ directory: telemetryFolder(data), run, release, webhook });
}

/** Opens the collector for the processes that this one starts, unless the settings name another. */
export async function fleetCollector(
	{ telemetry, alertWebhook: webhook }: Settings,
	data: string,
): Promise<Collector | undefined> {
	runId();
	if (telemetry !== undefined) return undefined;
	const { openCollector } = await import('@flotilla/opentelemetry/collector');
	return openCollector({ directory: telemetryFolder(data), orFreePort: true, webhook, warn }).catch(
		({ message }: Error) => void warn(`Telemetry is not kept: ${message}`),
	);
}

/** Prints a warning of a collector, which may quote a sender. */
export function warn(warning: string): void {
	console.error(paintError('yellow', printable(warning)));
}

/** The id of this start of the app. Child processes and threads inherit it. */
function runId(): string {
	process.env.FLOTILLA_RUN_ID ||= crypto.randomUUID();
	return process.env.FLOTILLA_RUN_ID;
}
