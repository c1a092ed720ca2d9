import { Autoscaler, type Load, type ScalingDecision } from './autoscaler.ts';

/** The mean time that a call takes. So an instance can serve ten calls a second. */
const CALL_MS = 100;
const START_MS = 6_000;
const POLL_INTERVAL_MS = 2_000;

interface Traffic {
	readonly forMs: number;
	/** Calls a second at a time. */
	readonly rate: (atMs: number) => number;
	/** A fixed number of instances. Default: 2 to 40. */
	readonly instances?: number;
	/** Chooses the measurement that reaches the autoscaler, of all so far. Default: the last one. */
	readonly delivered?: (loads: readonly Load[], nowMs: number) => Load | undefined;
}

interface Served {
	readonly decisions: readonly (ScalingDecision & { readonly atMs: number })[];
	readonly p99Ms: number;
	readonly instanceHours: number;
}

/**
 * Serves calls one by one in virtual time. They arrive at random, take a random time, and queue at the better of two
 * instances. Every run has the same random numbers.
 */
export function serve({
	forMs,
	rate,
	instances,
	delivered = (all) => all.at(-1),
}: Traffic): Served {
	const [min, max] = [instances ?? 2, instances ?? 40];
	const scaler = new Autoscaler({ min, max, busy: 0.6, waitingMs: 5_000 });
	const random = lehmer();
	const exponential = (mean: number): number => -mean * Math.log(random());
	const started = (readyMs: number) => ({ readyMs, freeMs: readyMs, unreportedMs: 0 });
	let fleet = Array.from({ length: min }, () => started(0));
	const decisions: Served['decisions'][number][] = [];
	const loads: Load[] = [];
	const latencies: number[] = [];
	let [arrivalMs, instanceMs] = [0, 0];
	for (let atMs = POLL_INTERVAL_MS; atMs <= forMs; atMs += POLL_INTERVAL_MS) {
		const ready = fleet.filter(({ readyMs }) => readyMs < atMs);
		const any = () => ready[Math.floor(random() * ready.length)] as (typeof ready)[number];
		for (const gapMs = 1_000 / rate(atMs); arrivalMs < atMs; arrivalMs += exponential(gapMs)) {
			const [first, second, takesMs] = [any(), any(), exponential(CALL_MS)];
			const chosen = first.freeMs < second.freeMs ? first : second;
			chosen.freeMs = Math.max(chosen.freeMs, arrivalMs) + takesMs;
			chosen.unreportedMs += takesMs;
			latencies.push(chosen.freeMs - arrivalMs);
		}
		const busy = ready.map((one) => {
			const workedMs = one.unreportedMs - Math.max(0, one.freeMs - atMs);
			one.unreportedMs -= workedMs;
			return workedMs / POLL_INTERVAL_MS;
		});
		instanceMs += fleet.length * POLL_INTERVAL_MS;
		loads.push({ atMs, busy, waitingMs: 0 });
		const load = delivered(loads, atMs);
		const decision = load && scaler.step(atMs, load);
		if (decision === undefined) continue;
		decisions.push({ ...decision, atMs });
		fleet = Array.from({ length: decision.to }, (_, at) => fleet[at] ?? started(atMs + START_MS));
	}
	const p99Ms = Float32Array.from(latencies).sort()[Math.floor(latencies.length * 0.99)] ?? 0;
	return { decisions, p99Ms, instanceHours: instanceMs / 3_600_000 };
}

/** Returns numbers between 0 and 1 (Park and Miller, 1993). */
function lehmer(): () => number {
	let state = 1;
	return () => {
		state = (state * 48_271) % 2_147_483_647;
		return state / 2_147_483_647;
	};
}
