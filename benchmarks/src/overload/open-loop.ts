import { setTimeout as sleep } from 'node:timers/promises';

/** A stretch of constant load. */
export interface Phase {
	readonly seconds: number;
	readonly perSecond: number;
}

/** `failed` is any other response, or none. */
export type Verdict = 'succeeded' | 'rejected' | 'failed';

export interface Sample {
	/** When the request was due, since the start of the load. Its latency counts from then, even if it left later. */
	readonly dueMs: number;
	readonly latencyMs: number;
	readonly verdict: Verdict;
}

/** Sends requests at the rates of the phases, whether or not earlier ones have a response. */
export async function openLoop(
	phases: readonly Phase[],
	send: () => Promise<Verdict>,
): Promise<readonly Sample[]> {
	const startMs = performance.now();
	const sample = async (dueMs: number): Promise<Sample> => {
		const verdict = await send().catch((): Verdict => 'failed');
		return { dueMs, latencyMs: performance.now() - startMs - dueMs, verdict };
	};
	const samples: Promise<Sample>[] = [];
	let beganMs = 0;
	for (const { seconds, perSecond } of phases) {
		for (let count = 0; count < seconds * perSecond; count++) {
			const dueMs = beganMs + (count * 1_000) / perSecond;
			const earlyMs = startMs + dueMs - performance.now();
			if (earlyMs > 0) await sleep(earlyMs);
			samples.push(sample(dueMs));
		}
		beganMs += seconds * 1_000;
	}
	return Promise.all(samples);
}
