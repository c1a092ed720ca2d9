import { setTimeout } from 'node:timers/promises';
import { type FleetProcess, processesOf } from '@flotilla/server/admin';
import { exitCodes, UsageError } from '@flotilla/server/cli';
import { callerOf } from '../load/caller.ts';
import { steadyLoad } from '../load/steady-load.ts';
import { type FaultName, faults } from './faults.ts';
import { outcomeOf } from './outcome.ts';
import { phaseTable, picture, verdict } from './picture.ts';

const RATE = 100;
const BEFORE_MS = 5_000;
const FOR_MS = 10_000;
const AFTER_MS = 10_000;
const PHASE_MAX_MS = 600_000;
/** A shorter time before the fault gives no baseline, and one after it cannot show a recovery. */
const UNDISTURBED_MIN_MS = 2_000;

export interface DrillRequest {
	readonly fault: FaultName;
	readonly service: string;
	/** `products.search` */
	readonly operation: string;
	/** JSON, or `-` for standard input. */
	readonly input: string | undefined;
}

export interface DrillOptions {
	/** Calls a second. */
	readonly rate?: number;
	/** How long a fault lasts that does not end by itself, in milliseconds. */
	readonly for?: number;
	/** How long the calls run before the fault, in milliseconds. */
	readonly before?: number;
	/** How long the calls run after the fault, and so how long the fleet has to recover, in milliseconds. */
	readonly after?: number;
	/** The data directory of the fleet, instead of the one that runs here. */
	readonly data?: string;
	readonly json?: boolean;
}

/**
 * Calls an operation at a steady rate, injects a fault into a process, and prints what the callers noticed.
 *
 * @returns The exit code.
 * @throws {UsageError} No such process runs here, or the operation fails without a fault, too.
 */
export async function drill(
	{ fault, service, operation, input }: DrillRequest,
	options: DrillOptions,
): Promise<number> {
	const { rate = RATE, data, json = false } = options;
	const { beforeMs, forMs, afterMs } = phasesOf(options);
	const processes = (await processesOf(service, data)) as readonly [
		FleetProcess,
		...FleetProcess[],
	];
	const send = await callerOf(operation, input, data === undefined ? {} : { data });
	const failure = await send();
	if (failure !== undefined) {
		throw new UsageError(
			`${operation} fails without a fault, too: ${failure}. Nothing was broken.`,
		);
	}
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
		process.once(signal, () => process.exit(exitCodes.interrupted));
	}
	const victims = fault === 'restart' ? processes : [processes[0]];
	const ids = victims.map(({ processId }) => processId);
	console.error(
		`Calls ${operation} ${rate} times a second. In ${beforeMs / 1_000} s: ${fault} ${service} (process ${ids.join(', ')})`,
	);
	const over = new AbortController();
	const startMs = performance.now();
	const load = steadyLoad({ send, rate, signal: over.signal });
	try {
		await setTimeout(beforeMs);
		for (const victim of victims) await requireRunning(victim, service);
		const beganMs = performance.now() - startMs;
		await faults[fault](processes, forMs);
		const endedMs = performance.now() - startMs;
		await setTimeout(afterMs);
		over.abort();
		const samples = await load;
		const outcome = outcomeOf(samples, { beganMs, endedMs });
		const parts = [phaseTable(outcome), picture(samples, beganMs), verdict(outcome)];
		console.log(
			json ? JSON.stringify({ fault, service, operation, ...outcome }) : parts.join('\n\n'),
		);
		return outcome.recoveredMs === null ? exitCodes.found : exitCodes.ok;
	} finally {
		over.abort();
	}
}

/** A fault would miss a process that has ended, or hit another process that has got its id. */
async function requireRunning({ processId, data }: FleetProcess, service: string): Promise<void> {
	const running = await processesOf(service, data).catch(() => []);
	if (running.some((one) => one.processId === processId)) return;
	throw new UsageError(
		`Process ${processId} of ${service} has ended or stopped responding before the fault. Nothing was broken. The log of \`flotilla up\` may say why.`,
	);
}

function phasesOf({ before = BEFORE_MS, for: forMs = FOR_MS, after = AFTER_MS }: DrillOptions) {
	if (forMs > PHASE_MAX_MS) throw new UsageError('--for takes at most 10m.');
	for (const [name, ms] of Object.entries({ before, after })) {
		if (ms < UNDISTURBED_MIN_MS || ms > PHASE_MAX_MS) {
			throw new UsageError(`--${name} takes 2s to 10m.`);
		}
	}
	return { beforeMs: before, forMs, afterMs: after };
}
