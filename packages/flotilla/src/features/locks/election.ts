import { sleep, within } from '../../call/sleep.ts';
import { backgroundContext } from '../../context/background.ts';
import type { Context } from '../../context/context.ts';
import { currentContext, runInContext } from '../../context/current.ts';
import { TraceContext } from '../../context/trace-context.ts';
import { databaseLimits } from '../../database/limits.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import type { LogLevel } from '../../host/logs.ts';
import type { Limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { requireDatabase } from '../../work/calling-context.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import type { HeldLock, LockTransaction } from './lock.ts';
import { type LockRequest, storedName } from './lock-request.ts';
import type { ServiceLocks } from './service-locks.ts';

export interface ElectionParts {
	readonly service: string;
	readonly name: string;
	readonly lead: (leadership: never) => unknown;
	readonly locks: ServiceLocks;
	readonly unit: UnitOfWork | undefined;
	readonly host: Pick<Host, 'clock' | 'random' | 'onHandlerError' | 'onState'>;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

/** The candidacy of this instance in one election: it waits for a lock without a limit, and leads while it holds it. */
export class Election {
	readonly #parts: ElectionParts;
	readonly #request: LockRequest;
	/** Cancelled when the process stops. */
	readonly #candidacy: Context;
	#running: Promise<void> | undefined;

	/** @throws {TypeError} The name is invalid. */
	constructor(parts: ElectionParts) {
		this.#parts = parts;
		const name = storedName('election', parts.name);
		this.#request = { name, ttlMs: parts.limits.electionTtlMs, waitMs: Infinity };
		this.#candidacy = backgroundContext(TraceContext.root(parts.host.random));
	}

	start(): void {
		this.#running = this.#campaign();
	}

	/** Aborts the signal of the leader. The next term begins when its function has ended. */
	resign(): void {
		this.#candidacy.cancellation.cancel(
			new FlotillaError('FLOTILLA_CANCELLED', 'The process stops.'),
		);
	}

	/** A leader that ignores its signal must not keep its process forever. */
	close(): Promise<void> {
		return within(this.#parts.host.clock, this.#parts.limits.drainMs, this.#running);
	}

	async #campaign(): Promise<void> {
		const { locks, host } = this.#parts;
		const { cancellation } = this.#candidacy;
		let hasWarned = false;
		while (cancellation.reason === undefined) {
			try {
				await using held = await locks.acquire(this.#candidacy, this.#request);
				hasWarned = false;
				await this.#lead(held);
			} catch (error) {
				if (cancellation.reason !== undefined) return;
				if (!hasWarned)
					this.#log('warn', 'this instance cannot stand for election', { error: errorText(error) });
				hasWarned = true;
			}
			await sleep(host.clock, databaseLimits.pollIntervalMs, cancellation);
		}
	}

	/** Returns when the function has failed, or when both it and the term have ended. */
	async #lead(held: HeldLock): Promise<void> {
		const { service, name, lead, host } = this.#parts;
		const { token, signal } = held;
		signal.throwIfAborted();
		const term = backgroundContext(TraceContext.root(host.random));
		const ended = new Promise((resolve) => signal.addEventListener('abort', resolve));
		signal.addEventListener('abort', () => term.cancellation.cancel(signal.reason));
		const tx = (work: (t: unknown) => unknown): Promise<unknown> => {
			const calling = currentContext();
			// The unit rejects a nested transaction by its context.
			return this.#transact(calling?.inTransaction ? calling : term, held, work);
		};
		this.#log('info', 'this instance leads', { token });
		host.onState?.('lock.elected');
		try {
			await runInContext(term, lead, { token, signal, tx } as never, undefined);
			await ended;
		} catch (error) {
			if (signal.aborted) return;
			this.#log('warn', 'a leader failed and resigns', { token, error: errorText(error) });
			host.onHandlerError?.(`${service} as leader of ${name}`, error);
		}
	}

	async #transact(
		context: Context,
		held: HeldLock,
		work: (t: unknown) => unknown,
	): Promise<unknown> {
		const { unit, service } = this.#parts;
		const outcome = await requireDatabase(unit, service).transaction(
			context,
			undefined,
			async (t) => {
				await (t as typeof t & LockTransaction).fence(held);
				return work(t);
			},
		);
		return 'result' in outcome ? outcome.result : undefined;
	}

	#log(level: LogLevel, message: string, fields: object): void {
		const { telemetry, service, name } = this.#parts;
		telemetry.log(level, message, { service, election: name, ...fields });
	}
}
