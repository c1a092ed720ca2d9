import { retryAfterMsOf } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import type { FeatureFactory } from 'flotilla/feature';
import { rejectUnknownOptions } from 'flotilla/internal';
import { limits } from '../limits.ts';
import { decode } from '../otlp/codec.ts';
import { type Message, waitedHeader } from '../otlp/messages.ts';
import { type WrittenRequest, writeRequests } from '../otlp/write-requests.ts';
import { webUrl } from '../web-url.ts';
import type { ExportBatch, Objection } from './export-queue.ts';
import { exporter } from './exporter.ts';
import type { RunIdentity } from './recording.ts';

/** Where a process sends its telemetry. */
export interface OpenTelemetryOptions extends RunIdentity {
	/** Any receiver of OTLP over HTTP, without `/v1/traces`: `http://10.0.0.2:4318`. */
	readonly url: string;
	/** Headers of each request. Default: those of `OTEL_EXPORTER_OTLP_HEADERS`. */
	readonly headers?: Readonly<Record<string, string>>;
}

/** @see OTLP 1.x, "Retryable Response Codes". */
const retryable = [429, 502, 503, 504];

/**
 * Sends the spans, log lines and metrics of a process by OTLP over HTTP. While the collector is unavailable, 32 MiB wait in
 * memory; then the oldest go, and `flotilla.telemetry.dropped` counts them.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION` for a malformed URL or header.
 * @example
 * await using fleet = await run(shop, { dataDir, telemetry: openTelemetry({ url: 'http://10.0.0.2:4318' }) });
 */
export function openTelemetry(options: OpenTelemetryOptions): FeatureFactory {
	rejectUnknownOptions('openTelemetry', options, {
		url: true,
		headers: true,
		run: true,
		release: true,
	});
	const { origin, pathname, search } = webUrl('the collector', options.url);
	const headers = { ...headersOf(options), 'content-type': 'application/x-protobuf' };
	const parcelOf = ({ signal, body, count }: WrittenRequest): ExportBatch => ({
		signal,
		count,
		sizeBytes: body.buffer.byteLength,
		send: async (waitedMs, closed) => {
			const response = await fetch(
				`${origin}${pathname.replace(/\/$/, '')}/v1/${signal}${search}`,
				{
					method: 'POST',
					headers: { ...headers, [waitedHeader]: waitedMs.toFixed() },
					body,
					signal: AbortSignal.any([closed, AbortSignal.timeout(limits.requestMs)]),
				},
			);
			if (response.ok) return partialRejection(response, `${origin} rejected a part of ${signal}`);
			await response.body?.cancel();
			const reason = `${origin} responded to ${signal} with ${response.status}.`;
			if (!retryable.includes(response.status)) return { reason, rejectedCount: count };
			const retryAfterMs = retryAfterMsOf(response.headers.get('retry-after'));
			if (retryAfterMs === undefined) throw new Error(reason);
			return { reason, retryAfterMs };
		},
	});
	return (parts) => exporter(parts, options, (batch) => writeRequests(batch).map(parcelOf));
}

/** @see OTLP 1.x, "Partial Success". The request must not be sent again, also if its response is unreadable. */
async function partialRejection(
	response: Response,
	subject: string,
): Promise<Objection | undefined> {
	const { partialSuccess: { rejected = 0, errorMessage = '' } = {} } = await response
		.bytes()
		.then((bytes) => decode('Response', bytes))
		.catch((): Message<'Response'> => ({}));
	const rejectedCount = Math.max(0, Number(rejected));
	if (rejectedCount === 0) return undefined;
	return { reason: `${subject}: ${errorMessage.slice(0, 500)}`, rejectedCount };
}

function headersOf({ headers }: OpenTelemetryOptions): Record<string, string> {
	const pairs = (process.env.OTEL_EXPORTER_OTLP_HEADERS ?? '').split(',').filter(Boolean);
	const split = (pair: string) =>
		pair.split(/=(.*)/, 2).map((part) => decodeURIComponent(part.trim())) as [string, string];
	try {
		return Object.fromEntries(new Headers(headers ?? pairs.map(split)));
	} catch {
		const message =
			'The headers for the collector are malformed. OTEL_EXPORTER_OTLP_HEADERS has the form name=value,name=value.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
}
