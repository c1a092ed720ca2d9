import type { LogProtocol, PbftProtocol } from '@flotilla/protocols';
import type { Sequence } from '../findings/sequence.ts';
import type { Failure } from '../kernel/assertions.ts';
import { runLog, tourLog } from './log-run.ts';
import { runPbft, tourPbft } from './pbft-run.ts';
import { CoreWorld } from './world.ts';

/** The options of one run of cores. */
export interface CoresOptions {
	/** An integer, 0 to 2^53 - 1. It decides the size of the group, all constants and all faults. */
	readonly seed: number;
	/** Whether the report has every message and fault in `sequence`. The run stays the same. */
	readonly recordsSteps?: boolean;
	/** Whether to run a short story that fits a picture, in place of random faults. */
	readonly isTour?: boolean;
	/** For PBFT: whether f + 1 members lie, so that the checks should object. */
	readonly hasExtraByzantineMember?: boolean;
}

/** The result of one run of cores. */
export interface CoresReport {
	/** The first broken invariant; `undefined` if all held. */
	readonly failure: Failure | undefined;
	readonly events: number;
	/** How often things happened, such as `elections`. They show whether the run tested anything. */
	readonly counts: Readonly<Record<string, number>>;
	/** The same for the same seed and code. */
	readonly traceHash: string;
	/** Has steps only with `recordsSteps`. Messages appear when they arrive. */
	readonly sequence: Sequence;
}

/**
 * Runs the cores of a consensus protocol alone, without services: datagrams are lost, doubled and
 * overtaken, and crashes lose unsynced records. Checks the invariants after every event,
 * linearizability at the end, and progress once the faults have ended.
 */
export function simulateCores(
	protocol: LogProtocol<unknown, unknown> | PbftProtocol,
	{ seed, recordsSteps = false, isTour = false, hasExtraByzantineMember = false }: CoresOptions,
): CoresReport {
	const world = new CoreWorld(seed, { recordsSteps });
	if (protocol.name !== 'pbft') (isTour ? tourLog : runLog)(world, protocol);
	else if (isTour) tourPbft(world, protocol);
	else runPbft(world, { protocol, hasExtraByzantineMember });
	const { failure, events, counts, trace, machines, steps = [] } = world;
	const sequence = { title: `${protocol.name}, seed ${seed}`, machines, steps };
	return { failure, events, counts, traceHash: trace.hash, sequence };
}
