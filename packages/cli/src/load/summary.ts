import type { Sample } from './steady-load.ts';

/** Statistics of a set of requests. Latencies are those of successful requests. */
export interface Summary {
	readonly requests: number;
	readonly failed: number;
	readonly p50Ms: number | null;
	readonly p99Ms: number | null;
	readonly longestMs: number | null;
}

export function summaryOf(samples: readonly Sample[]): Summary {
	const latencies = samples
		.filter(({ failure }) => failure === undefined)
		.map(({ tookMs }) => tookMs)
		.toSorted((a, b) => a - b);
	const quantile = (share: number): number | null => {
		const value = latencies[Math.min(latencies.length - 1, Math.floor(share * latencies.length))];
		return value === undefined ? null : Math.round(value * 10) / 10;
	};
	return {
		requests: samples.length,
		failed: samples.length - latencies.length,
		p50Ms: quantile(0.5),
		p99Ms: quantile(0.99),
		longestMs: quantile(1),
	};
}

/** Counts the failed requests by their reason. */
export function failuresOf(samples: readonly Sample[]): Readonly<Record<string, number>> {
	const failures: Record<string, number> = {};
	for (const { failure } of samples) {
		if (failure !== undefined) failures[failure] = (failures[failure] ?? 0) + 1;
	}
	return failures;
}
