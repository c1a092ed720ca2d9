import type { LastingParts } from './handler-parts.ts';
import type { RequestContext } from './request-context.ts';
import { streamHeaders } from './responses/stream-headers.ts';
import { withTimeout } from './with-timeout.ts';

/** How a protocol writes a streaming result. */
interface EventTexts {
	readonly ofValue: (value: unknown) => string;
	/** The last event after an error: the status has already been sent. */
	readonly ofError: (error: unknown) => string;
	/** The last event after all values. */
	readonly end: string;
}

export function eventText(data: unknown, name?: string): string {
	return `${name === undefined ? '' : `event: ${name}\n`}data: ${JSON.stringify(data)}\n\n`;
}

/**
 * Writes a streaming result as server-sent events until the values end or the client leaves. Writes each after the
 * client has taken the previous one.
 */
export async function writeEvents(
	stream: AsyncIterableIterator<unknown>,
	{ response, headers, unsent }: RequestContext,
	{ fleet, limits }: LastingParts,
	events: EventTexts,
): Promise<void> {
	const { clock } = fleet.host;
	response.writeHead(200, {
		...headers,
		'content-type': 'text/event-stream',
		...streamHeaders,
	});
	response.flushHeaders();
	try {
		let pending = stream.next();
		for (;;) {
			const next = await withTimeout(clock, limits.heartbeatMs, pending);
			if (response.destroyed) break;
			if (next?.done) {
				response.write(events.end);
				break;
			}
			const text = next === undefined ? ': alive\n\n' : events.ofValue(next.value);
			if (!response.write(text) && !(await unsent.drained(clock, limits.stallTimeoutMs))) break;
			// The charge for building the event.
			if (next !== undefined) unsent.release();
			if (next !== undefined) pending = stream.next();
		}
	} catch (error) {
		if (!response.destroyed) response.write(events.ofError(error));
	} finally {
		await stream.return?.();
		response.end();
	}
}
