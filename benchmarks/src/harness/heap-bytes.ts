import { GCProfiler, type GCProfilerResult, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Unlike times, these are steady on a busy machine. */
export interface HeapBytes {
	/** Bytes of the JavaScript heap. */
	readonly allocated: number;
	/** Bytes that scavenges moved to the old generation. */
	readonly promoted: number;
}

type Collection = GCProfilerResult['statistics'][number];

/** Begins to count the bytes that this thread allocates and promotes, and returns a function for the end. */
export function countHeapBytes(): () => HeapBytes {
	// Every process has a full collection now and then. It makes long-lived tables old, and only old ones promote.
	collectFully();
	const profiler = new GCProfiler();
	const usedBefore = getHeapStatistics().used_heap_size;
	profiler.start();
	return () => {
		const grown = getHeapStatistics().used_heap_size - usedBefore;
		const { statistics } = profiler.stop();
		return {
			allocated: statistics.reduce((sum, one) => sum + freedBy(one), grown),
			promoted: statistics.reduce((sum, one) => sum + promotedBy(one), 0),
		};
	};
}

/** Divides the bytes among operations, and rounds them. */
export function bytesOfEach({ allocated, promoted }: HeapBytes, operations: number): HeapBytes {
	return {
		allocated: Math.round(allocated / operations),
		promoted: Math.round(promoted / operations),
	};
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
