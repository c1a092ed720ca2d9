import type { LastingParts } from './handler-parts.ts';
import type { RequestContext } from './request-context.ts';
import { streamHeaders } from './responses/stream-headers.ts';
import { TurnWriter } from './responses/turn-writer.ts';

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
 * Writes a streaming result as server-sent events until the values end or the client leaves. Asks for no value while the
 * client is behind.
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
	const writer = new TurnWriter(response);
	let draining: Promise<boolean> | undefined;
	const drained = (): Promise<boolean> => {
		draining ??= unsent.drained(clock, limits.stallTimeoutMs).finally(() => {
			draining = undefined;
		});
		return draining;
	};
	let quietSinceMs = clock.monotonicMs();
	const beat = (): void => {
		const quietMs = clock.monotonicMs() - quietSinceMs;
		const isDue = quietMs >= limits.heartbeatMs;
		timer = clock.setTimer(limits.heartbeatMs - (isDue ? 0 : quietMs), beat);
		if (response.destroyed) stream.return?.().catch(() => {});
		else if (isDue && (response.writableNeedDrain || !writer.write(': alive\n\n'))) void drained();
	};
	let timer = clock.setTimer(limits.heartbeatMs, beat);
	try {
		for (;;) {
			const next = await stream.next();
			if (response.destroyed) break;
			if (next.done) {
				writer.write(events.end);
				break;
			}
			if (writer.isEmpty) quietSinceMs = clock.monotonicMs();
			if (!writer.write(events.ofValue(next.value)) && !(await drained())) break;
			// The charge for building the event.
			unsent.release();
		}
	} catch (error) {
		if (!response.destroyed) writer.write(events.ofError(error));
	} finally {
		timer.cancel();
		writer.flush();
		await stream.return?.();
		response.end();
	}
}
