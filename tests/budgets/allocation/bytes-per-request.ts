import {
	bytesOfEach,
	countHeapBytes,
	type HeapBytes,
} from '../../../benchmarks/src/harness/heap-bytes.ts';

export interface Load {
	/** Default: 64. */
	readonly inFlight?: number;
	/** Requests before the measurement. Default: 5,000. */
	readonly warmUp?: number;
	/** In flight during the warm-up. A burst in a new process makes V8 pretenure literals. Default: `inFlight`. */
	readonly burst?: number;
	/** Measured requests. Default: 20,000. */
	readonly count?: number;
}

/**
 * Measures the bytes that this thread allocates and promotes for each request. Unlike times, they are steady on a busy
 * machine. They include the client, if it runs in this thread.
 *
 * @param request Sends one request, and resolves when its response has arrived.
 */
export async function bytesPerRequest(
	request: (number: number) => Promise<unknown>,
	{ inFlight = 64, warmUp = 5_000, burst = inFlight, count = 20_000 }: Load = {},
): Promise<HeapBytes> {
	await send(request, warmUp, burst);
	const counted = countHeapBytes();
	await send(request, count, inFlight);
	return bytesOfEach(counted(), count);
}

async function send(
	request: (number: number) => Promise<unknown>,
	count: number,
	inFlight: number,
): Promise<void> {
	let next = 0;
	const caller = async (): Promise<void> => {
		while (next < count) await request(next++);
	};
	await Promise.all(Array.from({ length: inFlight }, caller));
}
