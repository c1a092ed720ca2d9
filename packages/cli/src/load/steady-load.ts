import { setTimeout } from 'node:timers/promises';

/** The result of one request. */
export interface Sample {
	/** When the request was due, since the start of the load. */
	readonly atMs: number;
	/** From the time when it was due until its response. */
	readonly tookMs: number;
	/** Why it failed, such as `FLOTILLA_UNAVAILABLE`. */
	readonly failure: string | undefined;
}

export interface Load {
	/** Sends a request. @returns Why it failed. */
	readonly send: () => Promise<string | undefined>;
	/** Requests a second. */
	readonly rate: number;
	/** Ends the load. Requests in flight are still awaited. */
	readonly signal: AbortSignal;
	/** Called when a request has ended. */
	readonly onSample?: (sample: Sample) => void;
}

/**
 * Sends requests at a steady rate, whether or not earlier ones have completed, as independent
 * callers do. A load that waits for responses would send little during a stall, and so hide it
 * (coordinated omission).
 */
export async function steadyLoad({
	send,
	rate,
	signal,
	onSample,
}: Load): Promise<readonly Sample[]> {
	const startMs = performance.now();
	const sinceStartMs = (): number => performance.now() - startMs;
	const sample = async (atMs: number): Promise<Sample> => {
		const failure = await send();
		const ended = { atMs, tookMs: sinceStartMs() - atMs, failure };
		onSample?.(ended);
		return ended;
	};
	const samples: Promise<Sample>[] = [];
	const dueMs = (): number => (samples.length * 1_000) / rate;
	while (!signal.aborted) {
		const nowMs = sinceStartMs();
		while (dueMs() <= nowMs) samples.push(sample(dueMs()));
		await setTimeout(Math.max(0, Math.ceil(dueMs() - sinceStartMs())));
	}
	return Promise.all(samples);
}
