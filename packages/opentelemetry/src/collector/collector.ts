import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type GatewayListener, listen } from '@flotilla/gateway';
import { isFlotillaError } from 'flotilla';
import type { FeatureFactory } from 'flotilla/feature';
import type { Tokens } from 'flotilla/internal';
import { type Batch, bytesOf } from '../batch.ts';
import type { ExportBatch } from '../export/export-queue.ts';
import { exporter } from '../export/exporter.ts';
import type { RunIdentity } from '../export/recording.ts';
import type { Store } from '../queries.ts';
import { webUrl } from '../web-url.ts';
import { SharedPort } from './shared-port.ts';
import { StoreThread } from './store-thread.ts';

/** Where a collector listens and keeps its data. `run` and `release` describe the app that uses its `feature`. */
export interface CollectorOptions extends RunIdentity {
	/** It is created if necessary, and locked. While the collector runs, `collector.json` in it has its `url`. */
	readonly directory: string;
	/** The address to bind. Default: `127.0.0.1`. */
	readonly host?: string | undefined;
	/** 0 to 65_535. Default: 4318, the standard port of OTLP. */
	readonly port?: number | undefined;
	/** Whether it takes a free port when this one is in use. */
	readonly orFreePort?: boolean;
	/** The bearer token that senders need; with several, any of them. Default: none. */
	readonly token?: Tokens | undefined;
	/** A URL that gets each alert as JSON when it begins and when it ends, at least once. */
	readonly webhook?: string | undefined;
	/** Called once for each alert, and for each failure of the disk or the webhook. */
	readonly warn?: (warning: string) => void;
}

/** Receives OTLP by HTTP and gRPC on one port, and keeps it. */
export interface Collector extends AsyncDisposable {
	/** Without a slash at the end. */
	readonly url: string;
	readonly store: Store;
	/** The connections of the port that do not begin with OTLP, for the gateway of a console. */
	readonly listener: GatewayListener;
	/** Resolves at the first such connection, which waits up to 30 seconds for that gateway. */
	readonly visited: Promise<void>;
	/** For `run(app, { telemetry })` in this process: it reaches the store without OTLP. */
	readonly feature: FeatureFactory;
	/** Closes all connections and the store. */
	close(): Promise<void>;
}

/**
 * Opens a collector. If its directory cannot be written, it warns and keeps telemetry in memory.
 *
 * @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE`, `FLOTILLA_LOCKED`,
 *   `FLOTILLA_CONFIGURATION`; `FLOTILLA_DISK_DENIED` if other users share the directory. Nothing stays open.
 */
export async function openCollector(options: CollectorOptions): Promise<Collector> {
	if (options.webhook !== undefined) webUrl('the webhook', options.webhook);
	await using opened = new AsyncDisposableStack();
	const listener = opened.use(await bind(options));
	const thread = opened.use(await StoreThread.open(options));
	const port = opened.use(
		new SharedPort(listener, async () =>
			(await import('./receivers.ts')).receivers(thread, options.token),
		),
	);
	// No connection may arrive after the others were closed.
	opened.use(listener);
	const { url } = listener;
	const description = join(options.directory, 'collector.json');
	// The store warns of a disk that fails.
	await writeFile(description, `${JSON.stringify({ format: 1, url, processId: process.pid })}\n`, {
		mode: 0o600,
	}).catch(() => {});
	opened.defer(() => rm(description).catch(() => {}));
	const stack = opened.move();
	const close = (): Promise<void> => stack.disposeAsync();
	return {
		url,
		store: thread.store,
		listener: port.others,
		visited: port.visited.promise,
		feature: (parts) => exporter(parts, options, (batch) => [parcelOf(batch, thread)]),
		close,
		[Symbol.asyncDispose]: close,
	};
}

async function bind({
	host = '127.0.0.1',
	port = 4318,
	orFreePort,
}: CollectorOptions): Promise<GatewayListener> {
	try {
		return await listen({ host, port });
	} catch (error) {
		if (!orFreePort) throw error;
		return listen({ host, port: 0 });
	}
}

function parcelOf(batch: Batch, thread: StoreThread): ExportBatch {
	const { spans, lines, metrics } = batch;
	const count = spans.shapeOf.length + lines.length + metrics.length;
	return {
		count,
		sizeBytes: bytesOf(spans) + JSON.stringify([lines, metrics]).length,
		send: async (waitedMs) => {
			try {
				await thread.call('write', [batch], waitedMs);
				return undefined;
			} catch (error) {
				if (isFlotillaError(error, 'FLOTILLA_UNAVAILABLE')) throw error;
				return { reason: String(error), rejectedCount: count };
			}
		},
	};
}
