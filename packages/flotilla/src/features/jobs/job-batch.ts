import type { Context } from '../../context/context.ts';
import { uuidV7 } from '../../context/identifiers.ts';
import { originOf } from '../../context/origin.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import type { Contract } from '../../contract/contract.ts';
import { storedJson } from '../../contract/stored-json.ts';
import { schemaVersionOf } from '../../contract/upcast.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { RandomSource } from '../../host/random.ts';
import type { Limits } from '../../limits.ts';
import type { EnqueueOptions } from '../../service/transaction.ts';
import { boundMembers } from '../../work/bound-members.ts';
import { problemOfOptions } from './enqueue-options.ts';
import type { NewJob } from './job.ts';

export interface JobBatchParts {
	/** The name of the enqueuing service. */
	readonly sender: string;
	/** The result of `commandsByNeed`. */
	readonly commands: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
	readonly context: Context;
	readonly clock: Clock;
	readonly random: RandomSource;
	/** Whether the service has as many jobs as it may. */
	readonly isFull: () => boolean;
	readonly limits: Limits;
}

type Enqueue = (input?: unknown, options?: EnqueueOptions) => void;

/** The commands of the needed services: by the name in `needs`, and then by their own names. */
export function commandsByNeed(
	needs: Readonly<Record<string, Contract>>,
): JobBatchParts['commands'] {
	return Object.fromEntries(
		Object.entries(needs).map(([need, { operations }]) => {
			const commands = [...operations.values()].filter(({ kind }) => kind === 'command');
			return [need, Object.fromEntries(commands.map((command) => [command.name, command]))];
		}),
	);
}

/** The jobs of one run of a transaction. */
export class JobBatch {
	/** The functions of `t.enqueue`, which validate a job and collect it. */
	readonly enqueue: Readonly<Record<string, Readonly<Record<string, Enqueue>>>>;
	readonly #parts: JobBatchParts;
	readonly #jobs: NewJob[] = [];
	#closed = false;

	constructor(parts: JobBatchParts) {
		this.#parts = parts;
		this.enqueue = boundMembers(parts.commands, (commands) =>
			boundMembers(
				commands,
				(command): Enqueue =>
					(input, options) =>
						this.#add(command, input, options),
			),
		);
	}

	/** Rejects further jobs, and returns the collected ones in order. */
	close(): readonly NewJob[] {
		this.#closed = true;
		return this.#jobs;
	}

	#add(command: Operation, input: unknown, options: EnqueueOptions = {}): void {
		if (this.#closed) {
			const message = `The job ${command.address} was enqueued after its transaction had ended, and is lost.`;
			throw new FlotillaError('FLOTILLA_TX_CLOSED', message);
		}
		const { limits } = this.#parts;
		if (this.#parts.isFull()) {
			const reason = `this service has ${limits.pendingJobs} unfinished jobs (limit 'pendingJobs')`;
			throw rejection('FLOTILLA_OVERLOADED', command, reason);
		}
		if (this.#jobs.length >= limits.jobsPerTransaction) {
			const reason = `its transaction has ${limits.jobsPerTransaction} jobs already (limit 'jobsPerTransaction')`;
			throw rejection('FLOTILLA_INPUT_INVALID', command, reason);
		}
		this.#jobs.push(jobOf(command, input, options, this.#parts));
	}
}

function jobOf(
	command: Operation,
	input: unknown,
	options: EnqueueOptions,
	{ sender, context, clock, random, limits }: JobBatchParts,
): NewJob {
	const nowMs = clock.wallMs();
	const problem = problemOfOptions(options, nowMs);
	if (problem !== undefined) throw rejection('FLOTILLA_INPUT_INVALID', command, problem);
	const { key, priority = 'background', tenant } = options;
	const principal =
		tenant === undefined
			? context.principal
			: { issuer: 'flotilla', subject: sender, tenant, scopes: [] };
	const stored =
		command.input === undefined
			? { json: '' }
			: storedJson(command.input, input, limits, 'jobInputLength');
	if ('problem' in stored) throw rejection('FLOTILLA_INPUT_INVALID', command, stored.problem);
	return {
		id: uuidV7(clock, random),
		service: command.service,
		operation: command.address,
		orderingKey: key,
		input: stored.json,
		schemaVersion: schemaVersionOf(command),
		context: originOf({ trace: context.trace, principal }),
		priority,
		retry: options.retry && { ...options.retry },
		due: dueOf(options),
		sentAtMs: nowMs,
	};
}

function dueOf({ delayMs = 0, at }: EnqueueOptions): NewJob['due'] {
	// Whether a time has passed is for the clock of the database to say.
	if (at !== undefined) return { atMs: Math.max(1, at.getTime()) };
	return delayMs === 0 ? 'now' : { afterMs: Math.ceil(delayMs) };
}

function rejection(
	code: 'FLOTILLA_INPUT_INVALID' | 'FLOTILLA_OVERLOADED',
	{ address }: Operation,
	reason: string,
): FlotillaError {
	const message = `The job ${address} was not enqueued: ${reason}.`;
	return new FlotillaError(code, message, { effect: 'none' });
}
