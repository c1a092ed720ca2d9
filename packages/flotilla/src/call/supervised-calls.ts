import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Clock, Timer } from '../host/clock.ts';
import { InFlight } from '../host/in-flight.ts';
import type { Limits } from '../limits.ts';
import type { CallContext } from './call-context.ts';
import { deadlineError, effectWhileRunning } from './cancellation-errors.ts';
import type { Deadlines, Expiring } from './deadlines.ts';
import { callLimits } from './limits.ts';

type Run = (input: never, call: never) => unknown;

/**
 * Runs the handlers of calls with a `Supervisor` in the process that serves them. The response frees a slot and an ordering key, so it waits
 * until the handler has returned: the timeout only aborts `signal`, and each heartbeat restarts it.
 */
export class SupervisedCalls {
	readonly #clock: Clock;
	readonly #deadlines: Deadlines;
	readonly #defaultTimeoutMs: number;
	/** The latest attempt of each command whose handler has not returned. */
	readonly #running = new InFlight<string, Promise<unknown>>();

	constructor(clock: Clock, deadlines: Deadlines, limits: Limits) {
		this.#clock = clock;
		this.#deadlines = deadlines;
		this.#defaultTimeoutMs = Math.max(limits.jobTimeoutMs, limits.callTimeoutMs);
	}

	/** Runs a handler. After a lost connection, an earlier attempt may still run here: it waits for that. */
	async run(handler: Run, input: unknown, call: CallContext): Promise<unknown> {
		const id = `${call.operation.address} ${call.idempotencyKey}`;
		const start = (): Promise<unknown> => this.#attempt(handler, input, call);
		const attempt = this.#running.get(id)?.then(start, start) ?? start();
		this.#running.set(id, attempt);
		try {
			return await attempt;
		} finally {
			if (this.#running.get(id) === attempt) this.#running.delete(id);
		}
	}

	async #attempt(handler: Run, input: unknown, call: CallContext): Promise<unknown> {
		if (call.cancellation.reason !== undefined) throw call.cancellation.reason;
		const timeoutMs = call.operation.timeoutMs ?? this.#defaultTimeoutMs;
		const pulse = new Pulse(call, timeoutMs, this.#clock, this.#deadlines);
		let result: unknown;
		try {
			result = await handler(input as never, call as never);
		} catch (error) {
			throw pulse.end() ?? error;
		}
		// A handler may return early because of its signal, with its work undone.
		const timeout = pulse.end();
		if (timeout !== undefined) throw timeout;
		return result;
	}
}

/** The timeout and the heartbeats of one attempt. */
class Pulse implements Expiring {
	deadlineMs = 0;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	readonly #call: CallContext;
	readonly #timeoutMs: number;
	readonly #clock: Clock;
	readonly #deadlines: Deadlines;
	#hasTimedOut = false;
	#hasEnded = false;
	#unreported: string | undefined;
	/** Runs while the last report is too recent for another one. */
	#pause: Timer | undefined;

	constructor(call: CallContext, timeoutMs: number, clock: Clock, deadlines: Deadlines) {
		this.#call = call;
		this.#timeoutMs = timeoutMs;
		this.#clock = clock;
		this.#deadlines = deadlines;
		const beat = (progress: unknown): void => this.#beat(progress);
		call.heartbeat = beat;
		this.#restart();
	}

	expire(why: 'deadline' | 'closing'): void {
		// The pipeline cancels the calls of a process that stops.
		if (why === 'closing') return;
		const { operation, cancellation, log } = this.#call;
		this.#hasTimedOut = true;
		log.warn('a call has timed out, and keeps its slot until its handler returns', {
			operation: operation.address,
			timeoutMs: this.#timeoutMs,
		});
		cancellation.cancel(this.#timeoutError());
	}

	/** Called when the handler has returned. Returns the error of an attempt that has timed out. */
	end(): FlotillaError | undefined {
		this.#hasEnded = true;
		this.#deadlines.remove(this);
		this.#pause?.cancel();
		this.#report();
		return this.#hasTimedOut ? this.#timeoutError() : undefined;
	}

	#timeoutError(): FlotillaError {
		const { operation } = this.#call;
		const setBy = operation.timeoutMs === undefined ? "limit 'jobTimeoutMs'" : 'its `timeoutMs`';
		const why = `: it sent no heartbeat for ${this.#timeoutMs} ms (${setBy})`;
		return deadlineError(operation, effectWhileRunning(this.#call), why);
	}

	#beat(progress: unknown): void {
		if (this.#hasEnded) return;
		if (progress !== undefined) this.#unreported = progressText(this.#call.operation, progress);
		if (!this.#hasTimedOut) this.#restart();
		if (this.#pause === undefined) this.#report();
	}

	#restart(): void {
		this.#deadlines.remove(this);
		this.deadlineMs = this.#clock.monotonicMs() + this.#timeoutMs;
		this.#call.deadlineMs = this.deadlineMs;
		this.#deadlines.add(this);
	}

	#report(): void {
		const progress = this.#unreported;
		this.#unreported = undefined;
		this.#pause = undefined;
		if (progress === undefined) return;
		this.#call.supervisor?.report({ progress });
		if (this.#hasEnded) return;
		this.#pause = this.#clock.setTimer(callLimits.progressIntervalMs, () => this.#report());
	}
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID` */
function progressText({ address }: Operation, progress: unknown): string {
	const text: string | undefined = JSON.stringify(progress);
	if (text !== undefined && text.length <= callLimits.progressLength) return text;
	const message = `The heartbeat of ${address} was rejected: its progress must be JSON of at most ${callLimits.progressLength} characters.`;
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', message);
}
