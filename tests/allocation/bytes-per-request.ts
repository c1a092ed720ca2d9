import { GCProfiler, type GCProfilerResult, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export interface BytesPerRequest {
	/** Bytes of the JavaScript heap. */
	readonly allocated: number;
	/** Bytes that scavenges moved to the old generation. */
	readonly promoted: number;
}

export interface Load {
	/** Default: 64. */
	readonly inFlight?: number;
	/** Requests before the measurement. Default: 5,000. */
	readonly warmUp?: number;
	/** Measured requests. Default: 20,000. */
	readonly count?: number;
}

type Collection = GCProfilerResult['statistics'][number];

/**
 * Measures the bytes that this thread allocates and promotes for each request. Unlike times, they are steady on a busy
 * machine. They include the client, if it runs in this thread.
 *
 * @param request Sends one request, and resolves when its response has arrived.
 */
export async function bytesPerRequest(
	request: (number: number) => Promise<unknown>,
	{ inFlight = 64, warmUp = 5_000, count = 20_000 }: Load = {},
): Promise<BytesPerRequest> {
	await send(request, warmUp, inFlight);
	// Every process has a full collection now and then. It makes long-lived tables old, and only old ones promote.
	collectFully();
	const profiler = new GCProfiler();
	const usedBefore = getHeapStatistics().used_heap_size;
	profiler.start();
	await send(request, count, inFlight);
	const grown = getHeapStatistics().used_heap_size - usedBefore;
	const { statistics } = profiler.stop();
	const perRequest = (bytes: number[]): number =>
		Math.round(bytes.reduce((sum, one) => sum + one, 0) / count);
	return {
		allocated: perRequest([grown, ...statistics.map(freedBy)]),
		promoted: perRequest(statistics.map(promotedBy)),
	};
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

function collectFully(): void {
	setFlagsFromString('--expose-gc');
	const collect = runInNewContext('gc') as () => void;
	collect();
	collect();
}

function freedBy({ beforeGC, afterGC }: Collection): number {
	return beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
}

function promotedBy({ gcType, beforeGC, afterGC }: Collection): number {
	return gcType === 'Scavenge' ? Math.max(0, oldBytes(afterGC) - oldBytes(beforeGC)) : 0;
}

function oldBytes({ heapSpaceStatistics }: Collection['afterGC']): number {
	return heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')?.spaceUsedSize ?? 0;
}
