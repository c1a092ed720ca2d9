import { defaultLimits } from '../../packages/flotilla/src/limits.ts';
import { transportLimits } from '../../packages/flotilla/src/transport/limits.ts';

const { instanceStallMs, leaseMs } = defaultLimits;

/** The work of a call on a busy machine, or the delay of a client before it repeats one. */
const WORK_MS = 1_000;

/** A stall is noticed at most a quarter of its timeout late. */
const FAILOVER_MS = 1.25 * instanceStallMs;

/** Two levels of breakers close one after the other: those of a gateway, and those of a service. */
export const BREAKERS_CLOSE_MS = 2 * transportLimits.breakerProbeWaitMs;

/** The 99th percentile that each class of calls may have under faults of processes. */
export const latencyBoundsMs = {
	/** A failover. */
	direct: FAILOVER_MS + WORK_MS,
	/** They wait for a saga or a projection, which another instance takes over a poll after its lease has expired. */
	waiting: FAILOVER_MS + leaseMs + 2 * WORK_MS,
} as const;

export function classOf(kind: string): keyof typeof latencyBoundsMs {
	return /order|settled|cancel/.test(kind) ? 'waiting' : 'direct';
}

/**
 * The time after a fault in which calls may still fail or be late.
 *
 * @param outageMs How long no call could be served. Their backlog takes half as long, if the load is a third of the capacity.
 */
export function recoveryBoundMs(outageMs: number): number {
	return latencyBoundsMs.waiting + outageMs / 2;
}
