import { type ServerEvent, serverEvents, type TokenSource, tokenHeader } from 'flotilla/client';
import type { PreparedRequest } from './request.ts';

/** The progress of a request. */
export type Progress =
	| { readonly state: 'none' }
	| { readonly state: 'sending' }
	| { readonly state: 'failed'; readonly reason: string }
	| { readonly state: 'responded'; readonly response: HttpResult }
	| {
			readonly state: 'streaming' | 'ended' | 'stopped' | 'broken';
			readonly response: HttpResult;
			readonly events: readonly ServerEvent[];
			/** The number of received events. Only the latest are kept. */
			readonly count: number;
	  };

export interface HttpResult {
	readonly status: number;
	readonly statusText: string;
	/** The time until the headers of a stream, or until the last byte of any other response. */
	readonly durationMs: number;
	readonly headers: readonly (readonly [string, string])[];
	readonly mediaType: string;
	/** Empty for a stream. */
	readonly body: string;
}

const REDIRECTED =
	'The server responded with a redirect, which browsers hide from pages. `flotilla call` shows its target.';

/** Events of a stream that are kept. */
const EVENTS_KEPT = 200;

/**
 * Sends a request and reports its progress, until the response or stream ends or the signal aborts.
 * Never rejects.
 */
export async function send(
	request: PreparedRequest,
	{
		token,
		tokenSource = { scheme: 'Bearer' },
		signal,
		report,
	}: {
		readonly token: string;
		/** With a cookie, the browser sends the one that it has. */
		readonly tokenSource?: TokenSource | undefined;
		readonly signal: AbortSignal;
		readonly report: (progress: Progress) => void;
	},
): Promise<void> {
	report({ state: 'sending' });
	const startMs = performance.now();
	try {
		const response = await fetch(request.path, {
			method: request.method,
			headers: {
				...request.headers,
				...(token !== '' && Object.fromEntries([tokenHeader(tokenSource, token)])),
			},
			...(request.body !== undefined && { body: request.body }),
			signal,
			cache: 'no-store',
			credentials: request.usesCookie || tokenSource.cookie !== undefined ? 'same-origin' : 'omit',
			// Following it would show the response of another request, and could take the token to another server.
			redirect: 'manual',
		});
		if (response.type === 'opaqueredirect') return report({ state: 'failed', reason: REDIRECTED });
		const mediaType = response.headers.get('content-type') ?? '';
		const isStream = mediaType.startsWith('text/event-stream');
		const body = isStream ? '' : await response.text();
		const reply: HttpResult = {
			status: response.status,
			statusText: response.statusText,
			durationMs: performance.now() - startMs,
			headers: [...response.headers],
			mediaType,
			body,
		};
		if (isStream && response.body !== null) await follow(response.body, reply, signal, report);
		else report({ state: 'responded', response: reply });
	} catch (error) {
		report({
			state: 'failed',
			reason: signal.aborted ? 'Stopped before the response arrived.' : why(error),
		});
	}
}

function why(error: unknown): string {
	return `No response: ${(error as Error).message}. Check that the server is running and allows calls from this page.`;
}

async function follow(
	stream: ReadableStream<Uint8Array>,
	response: HttpResult,
	signal: AbortSignal,
	report: (progress: Progress) => void,
): Promise<void> {
	let events: readonly ServerEvent[] = [];
	let count = 0;
	const reportState = (state: 'streaming' | 'ended' | 'stopped' | 'broken'): void =>
		report({ state, response, events, count });
	reportState('streaming');
	try {
		for await (const event of serverEvents(stream)) {
			count++;
			events = [...events, event].slice(-EVENTS_KEPT);
			reportState('streaming');
		}
		reportState('ended');
	} catch {
		reportState(signal.aborted ? 'stopped' : 'broken');
	}
}
