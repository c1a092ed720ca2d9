import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { describedOperation, readInput } from '../call/call.ts';
import { type CallRequest, requestOf } from '../call/request.ts';
import { findTarget } from '../call/target.ts';
import { exitCodes } from '../exit-codes.ts';
import { type FleetProcess, processesOf } from '../up/fleet-process.ts';
import { UsageError } from '../usage-error.ts';
import { type FaultName, faults } from './faults.ts';
import { outcomeOf } from './outcome.ts';
import { phaseTable, picture, verdict } from './picture.ts';
import { steadyLoad } from './steady-load.ts';

const RATE = 100;
const FOR_MS = 10_000;
const FOR_MAX_MS = 600_000;

/** How long the calls go on before the fault and after it. */
const BEFORE_MS = 5_000;
const AFTER_MS = 10_000;

/** A call without a response fails after this time, which also bounds the calls under way. */
const TIMEOUT_MS = 10_000;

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
	/** The data folder of the fleet, instead of the one that runs here. */
	readonly data?: string;
	readonly json?: boolean;
}

/**
 * Calls an operation at a steady rate, breaks a process meanwhile, and prints what the callers noticed.
 *
 * @returns The exit code.
 * @throws {UsageError} No such process runs here, or the operation fails without a fault, too.
 */
export async function drill(
	{ fault, service, operation, input }: DrillRequest,
	{ rate = RATE, for: forMs = FOR_MS, data, json = false }: DrillOptions,
): Promise<number> {
	if (forMs > FOR_MAX_MS) throw new UsageError('--for takes at most 10m.');
	const processes = (await processesOf(service, data)) as readonly [
		FleetProcess,
		...FleetProcess[],
	];
	const send = await callerOf(operation, input, data);
	const failure = await send();
	if (failure !== undefined) {
		throw new UsageError(
			`${operation} fails without a fault, too: ${failure}. Nothing was broken.`,
		);
	}
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
		process.once(signal, () => process.exit(exitCodes.interrupted));
	}
	const ids = (fault === 'restart' ? processes : [processes[0]]).map(({ processId }) => processId);
	console.error(
		`Calls ${operation} ${rate} times a second. In ${BEFORE_MS / 1_000} s: ${fault} ${service} (process ${ids.join(', ')})`,
	);
	const over = new AbortController();
	const startMs = performance.now();
	const load = steadyLoad({ send, rate, signal: over.signal });
	try {
		await setTimeout(BEFORE_MS);
		const beganMs = performance.now() - startMs;
		await faults[fault](processes, forMs);
		const endedMs = performance.now() - startMs;
		await setTimeout(AFTER_MS);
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

/** Prepares calls of an operation. Each resolves with the reason why it failed, if it did. */
async function callerOf(
	id: string,
	json: string | undefined,
	data: string | undefined,
): Promise<() => Promise<string | undefined>> {
	const target = findTarget(data === undefined ? {} : { data }, {
		folder: process.cwd(),
		environment: process.env,
	});
	const input = await readInput(json);
	const operation = await describedOperation(id, target, AbortSignal.timeout(TIMEOUT_MS)).catch(
		(error: Error) => {
			if (error instanceof UsageError) throw error;
			throw new UsageError(
				`Nothing answers at ${target.url} (${reasonOf(error)}). ${target.advice}`,
			);
		},
	);
	return () => {
		const idempotencyKey = operation.takesIdempotencyKey ? randomUUID() : undefined;
		return send(requestOf(operation, input, { ...target, idempotencyKey }));
	};
}

async function send({ url, ...request }: CallRequest): Promise<string | undefined> {
	try {
		const signal = AbortSignal.timeout(TIMEOUT_MS);
		const response = await fetch(url, { ...request, redirect: 'manual', signal });
		const text = await response.text();
		if (response.ok) return undefined;
		const isProblem = response.headers.get('content-type')?.startsWith('application/problem+json');
		const code = isProblem && (JSON.parse(text) as { readonly code?: unknown }).code;
		return typeof code === 'string' ? code : `HTTP ${response.status}`;
	} catch (error) {
		return reasonOf(error as Error);
	}
}

/** `ECONNREFUSED`, `TimeoutError` */
function reasonOf({ name, cause }: Error): string {
	return (cause as NodeJS.ErrnoException | undefined)?.code ?? name;
}
