import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { app, contract, service } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import type { FeatureFactory } from 'flotilla/feature';
import { run } from 'flotilla/run';
import { z } from 'zod';

/** Polls for a value. Gives up after a minute, so that a failing test stops its processes. */
export async function until<T>(find: () => T | Promise<T>): Promise<NonNullable<T>> {
	for (const late = AbortSignal.timeout(60_000); !late.aborted; await setTimeout(100)) {
		const found = await find();
		if (found) return found;
	}
	throw new Error(`This never came true: ${find}`);
}

export function scratch(): Disposable & { readonly path: string } {
	return mkdtempDisposableSync(join(tmpdir(), 'flotilla-telemetry-'));
}

export const Stock = contract('stock', {
	version: 1,
	queries: {
		count: {
			input: z.object({ sku: z.string() }),
			errors: { notFound: z.object({}) },
			slo: { latencyMs: 60_000, target: 0.99 },
			http: 'GET /stock/{sku}',
			auth: 'public',
		},
	},
});

const stock = service(Stock, ({ log }) => ({
	queries: {
		count: ({ sku }, { errors }) => {
			log.info('counting', { sku });
			if (sku === 'bug') throw new Error('the shelf fell');
			if (sku === 'none') throw errors.notFound({});
		},
	},
}));

/** Runs a small app. Its log goes to `records`. */
export function runStock(
	directory: string,
	telemetry: FeatureFactory,
	records: LogRecord[] = [],
): ReturnType<typeof run> {
	const logs = { write: (record: LogRecord) => void records.push(record), flush: async () => {} };
	return run(app('depot', [stock]), {
		dataDir: join(directory, 'app'),
		telemetry,
		host: { ...nodeHost(), logs },
	});
}

/** A request of OTLP with one log line. */
export function logBody(text: string): string {
	return JSON.stringify({
		resourceLogs: [{ scopeLogs: [{ logRecords: [{ body: { stringValue: text } }] }] }],
	});
}

/** Returns the status. */
export async function postLogs(
	url: string,
	body: string | Buffer<ArrayBuffer>,
	headers = {},
): Promise<number> {
	const response = await fetch(`${url}/v1/logs`, {
		method: 'POST',
		body,
		headers: { 'content-type': 'application/json', ...headers },
	});
	await response.bytes();
	return response.status;
}
