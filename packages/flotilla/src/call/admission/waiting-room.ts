import { identityOf, type Principal } from '../../context/principal.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { QueueLimit } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import type { Histogram } from '../../telemetry/histogram.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { AdmissionQueue, type Queued } from './admission-queue.ts';
import type { Owner } from './fair-queue.ts';
import { admissionLimits } from './limits.ts';

export interface AdmissionParts {
	readonly host: Pick<Host, 'clock' | 'onState'>;
	readonly telemetry: Telemetry;
	readonly limits: Pick<Limits, 'admissionDelayMs' | 'callTimeoutMs'>;
}

/** New work that asks to start. */
export interface NewRequest {
	/** Its name in errors, such as `orders@1/place`. */
	readonly name: string;
	readonly principal: Principal | undefined;
	/** The address of its client outside the fleet, or else the name of the calling service. */
	readonly source: string | undefined;
	/** The time to its deadline in milliseconds. */
	readonly timeoutMs: number;
}

/** Not a literal, which V8 would pretenure after a burst: see `OpenedCall`. */
class Waiting implements Queued {
	readonly name: string;
	readonly timeoutMs: number;
	readonly arrivedMs: number;
	readonly group: string;
	readonly member: string;
	/** Resolves with the milliseconds that it has waited. */
	readonly start = Promise.withResolvers<number>();

	constructor(request: NewRequest, arrivedMs: number) {
		const { group, member } = ownerOf(request);
		this.name = request.name;
		this.timeoutMs = request.timeoutMs;
		this.arrivedMs = arrivedMs;
		this.group = group;
		this.member = member;
	}
}

/** The requests that wait for one resource. It rejects and reports those that cannot start in time. */
export class WaitingRoom {
	readonly #parts: AdmissionParts;
	readonly #clock: Clock;
	readonly #resource: string;
	readonly #queue: AdmissionQueue<Waiting>;
	readonly #onCheck: (() => void) | undefined;
	#delays: Histogram | undefined;
	#rejections: { value: number } | undefined;
	#isChecking = false;
	/** One timeout after a request has exceeded the limit of `limitOf`. */
	#overloadEndsMs = Number.NEGATIVE_INFINITY;
	#warnedMs = Number.NEGATIVE_INFINITY;

	/**
	 * @param resource Its name in errors, logs and metrics.
	 * @param onCheck Called every `checkMs` while requests wait, for a resource that can become free by time alone.
	 */
	constructor(parts: AdmissionParts, resource: string, onCheck?: () => void) {
		this.#onCheck = onCheck;
		this.#parts = parts;
		this.#clock = parts.host.clock;
		this.#resource = resource;
		this.#queue = new AdmissionQueue(parts.limits.admissionDelayMs);
	}

	get length(): number {
		return this.#queue.length;
	}

	/** Resolves with the time since `arrivedMs` when the request may start. Rejects with `FLOTILLA_OVERLOADED`. */
	wait(request: NewRequest, arrivedMs: number): Promise<number> {
		const waiting = new Waiting(request, arrivedMs);
		if (this.#queue.offer(waiting, this.#clock.monotonicMs())) this.#queued();
		else this.#reject(waiting);
		return waiting.start.promise;
	}

	/** The error of a request that would wait too long if it came now; `undefined` if it would not. */
	rejectionOf(request: NewRequest): FlotillaError | undefined {
		if (this.length === 0) return undefined;
		const nowMs = this.#clock.monotonicMs();
		const { group, member } = ownerOf(request);
		const queued = { group, member, arrivedMs: nowMs, timeoutMs: request.timeoutMs };
		return this.#queue.accepts(queued, nowMs) ? undefined : this.#rejection(request.name);
	}

	/** Like `wait`, for a request whose handler has begun. It is rejected only after half of its timeout. */
	resume(request: NewRequest): Promise<number> {
		const waiting = new Waiting(request, this.#clock.monotonicMs());
		this.#queue.resume(waiting, waiting.arrivedMs);
		this.#queued();
		return waiting.start.promise;
	}

	/**
	 * The limit of a request that may also wait in the queue of the resource itself: half of its timeout in a burst, and a quarter
	 * once requests are rejected. Under overload every request waits that long, and needs the rest to complete.
	 */
	limitOf({ name, timeoutMs }: NewRequest): QueueLimit {
		const nowMs = this.#clock.monotonicMs();
		// The rejection of a request with a much shorter timeout says nothing about this one.
		const isOverloaded = this.#overloadEndsMs - nowMs > timeoutMs / 2;
		const deadlineMs = nowMs + timeoutMs / (isOverloaded ? 4 : 2);
		const rejection = (): FlotillaError => {
			this.#overloadEndsMs = Math.max(this.#overloadEndsMs, this.#clock.monotonicMs() + timeoutMs);
			return this.#rejection(name);
		};
		return { deadlineMs, rejection };
	}

	/** Lets the next request start. Returns whether there was one. */
	startNext(): boolean {
		const nowMs = this.#clock.monotonicMs();
		const next = this.#queue.take(nowMs, this.#reject);
		if (next === undefined) return false;
		const waitedMs = nowMs - next.arrivedMs;
		this.#delays ??= this.#parts.telemetry.metrics.histogram(
			'flotilla.admission.delay',
			'Time that requests waited to start, if they could not start at once.',
			{ resource: this.#resource },
		);
		this.#delays.record(waitedMs);
		next.start.resolve(waitedMs);
		return true;
	}

	#queued(): void {
		this.#parts.host.onState?.('admission.queued');
		this.#checkSoon();
	}

	#checkSoon(): void {
		if (this.#isChecking || this.length === 0) return;
		this.#isChecking = true;
		this.#clock.setTimer(admissionLimits.checkMs, () => {
			this.#isChecking = false;
			this.#onCheck?.();
			for (const late of this.#queue.expire(this.#clock.monotonicMs())) this.#reject(late);
			this.#checkSoon();
		});
	}

	readonly #reject = ({ name, start }: Waiting): void => start.reject(this.#rejection(name));

	/** Reports a rejection, and returns its error. */
	#rejection(name: string): FlotillaError {
		const { host, telemetry } = this.#parts;
		const resource = this.#resource;
		host.onState?.('admission.rejected');
		this.#rejections ??= telemetry.metrics.counter(
			'flotilla.admission.rejected',
			'Requests that were rejected because they could not start in time.',
			{ resource },
		);
		this.#rejections.value++;
		this.#warn();
		const message = `${name} was rejected: it would have waited too long for ${resource} (limit 'admissionDelayMs').`;
		const details = { resource, retryAfterMs: admissionLimits.retryAfterMs };
		// The stack would show only this queue, and capturing it is the most expensive part of a rejection.
		const { stackTraceLimit } = Error;
		Reflect.set(Error, 'stackTraceLimit', 0);
		const error = new FlotillaError('FLOTILLA_OVERLOADED', message, { details });
		Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
		return error;
	}

	#warn(): void {
		const nowMs = this.#clock.monotonicMs();
		if (nowMs - this.#warnedMs < admissionLimits.warningMs) return;
		this.#warnedMs = nowMs;
		const fields = { resource: this.#resource, waiting: this.length };
		this.#clock.detach(() =>
			this.#parts.telemetry.log('warn', 'the process is overloaded and rejects requests', fields),
		);
	}
}

/** Tenants share a resource equally, and so do the addresses of other clients. Principals share the part of each. */
function ownerOf({ principal, source = '' }: NewRequest): Owner {
	const group = principal?.tenant === undefined ? `source ${source}` : `tenant ${principal.tenant}`;
	return { group, member: principal === undefined ? '' : identityOf(principal) };
}
