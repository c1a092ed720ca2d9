import type { Operation } from '../contract/compile-operations.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { type FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { ClientConnection } from '../transport/client-connection.ts';
import type { CalledService } from '../transport/discovery/called-service.ts';
import type { Instances } from '../transport/discovery/instances.ts';
import type { Target } from '../transport/discovery/target.ts';
import { type CallEnd, isImpatience } from '../transport/resilience/circuit-breaker.ts';
import { checksPerTimeout, type Liveness } from '../transport/stall-watch.ts';
import type { CallContext } from './call-context.ts';
import type { Deadlines, Expiring } from './deadlines.ts';
import { isNested, isShed } from './retry.ts';

/** Receives the outcome of an attempt, exactly once. Neither function throws. */
export interface AttemptOutcome<T> {
	succeeded(response: T): void;
	failed(error: unknown): void;
}

/** A request in flight. */
export interface SentRequest {
	/** Cancels it in the instance, because its response is no longer needed. */
	abandon(): void;
}

/** Sends the request of one attempt. It throws only if it has sent nothing, and then reports no outcome. */
export type SendAttempt<T> = (
	connection: ClientConnection,
	call: CallContext,
	outcome: AttemptOutcome<T>,
) => SentRequest;

/** The parts that all calls of one operation share. */
export interface RemoteOperation<T> {
	readonly host: Host;
	readonly limits: Limits;
	readonly deadlines: Deadlines;
	readonly service: CalledService;
	readonly instances: Pick<Instances, 'service' | 'routes'>;
	readonly send: SendAttempt<T>;
}

/** The call to which an attempt belongs. */
export interface AttemptOwner<T> {
	readonly remote: RemoteOperation<T>;
	readonly call: CallContext;
	succeeded(response: T): void;
	failed(target: Target, error: unknown): void;
	/** Called repeatedly while the instance of the attempt is stalled. */
	stalled(attempt: Attempt<T>): void;
}

/**
 * One request to one instance, which counts in the record of that instance until it ends. When it has waited for a while,
 * it has the instance watched for a stall.
 */
export class Attempt<T> implements AttemptOutcome<T>, Expiring {
	/** The time at which the watch begins. */
	readonly deadlineMs: number;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	readonly target: Target;
	isRunning = true;
	readonly #owner: AttemptOwner<T>;
	readonly #connection: ClientConnection;
	readonly #beganMs: number;
	#end: ReturnType<Target['begin']> | undefined;
	#request: SentRequest | undefined;
	#unwatch: (() => void) | undefined;

	constructor(owner: AttemptOwner<T>, target: Target, connection: ClientConnection, nowMs: number) {
		this.#owner = owner;
		this.target = target;
		this.#connection = connection;
		this.#beganMs = nowMs;
		this.#end = target.begin(nowMs, owner.call);
		this.deadlineMs = nowMs + this.#checkIntervalMs;
	}

	get isStalled(): boolean {
		return this.#connection.stallWatch.isStalled;
	}

	send(): void {
		const { remote, call } = this.#owner;
		remote.deadlines.add(this);
		try {
			this.#request = remote.send(this.#connection, call, this);
		} catch (error) {
			this.failed(error);
		}
	}

	succeeded(response: T): void {
		if (!this.#stop()) return;
		this.#record('succeeded');
		this.#owner.succeeded(response);
	}

	failed(error: unknown): void {
		if (!this.#stop()) return;
		if (isFlotillaError(error)) this.#recordError(error);
		else this.#record('succeeded');
		this.#owner.failed(this.target, error);
	}

	/** Cancels the request if it is still in flight. Its owner gets no outcome. */
	abandon(): void {
		if (!this.#stop()) return;
		this.#record('cancelled');
		this.#request?.abandon();
	}

	/** Takes it out of the record of its instance, although it continues. */
	stopCounting(): void {
		this.#record('cancelled');
	}

	expire(why: 'deadline' | 'closing'): void {
		if (why === 'closing') return;
		const { stallWatch } = this.#connection;
		this.#unwatch = stallWatch.watch(this.#checkIntervalMs, (found) => this.#checked(found));
	}

	#checked(liveness: Liveness): void {
		const { operation, supervisor } = this.#owner.call;
		if (liveness === 'stalled') this.#owner.stalled(this);
		// These may be silent for hours, which would take a lot of pings.
		else if (liveness === 'heard' && (operation.streaming || supervisor !== undefined))
			this.#unwatch?.();
	}

	/** Returns whether it was running. */
	#stop(): boolean {
		if (!this.isRunning) return false;
		this.isRunning = false;
		this.#owner.remote.deadlines.remove(this);
		this.#unwatch?.();
		return true;
	}

	#recordError(error: FlotillaError): void {
		const { remote, call } = this.#owner;
		const nowMs = remote.host.clock.monotonicMs();
		if (isShed(call.operation, error)) this.target.recordOverload(nowMs, call.consistency);
		this.#record(endOf(call.operation, error, nowMs - this.#beganMs, remote.limits), error);
	}

	/** Records the end for the breaker and the latency of the instance. Only the first end counts. */
	#record(end: CallEnd, error?: FlotillaError): void {
		this.#end?.(end, this.#owner.remote.host.clock.monotonicMs(), error);
		this.#end = undefined;
	}

	get #checkIntervalMs(): number {
		return this.#owner.remote.limits.instanceStallMs / checksPerTimeout;
	}
}

/** The errors that count against an instance. All others are normal responses, also those of one that sheds load. */
const failures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
	'FLOTILLA_UNAVAILABLE',
	'FLOTILLA_CONNECTION_LOST',
	'FLOTILLA_DEADLINE_EXCEEDED',
	'FLOTILLA_DATABASE_UNAVAILABLE',
]);

function endOf(
	operation: Operation,
	error: FlotillaError,
	tookMs: number,
	limits: Limits,
): CallEnd {
	if (isNested(operation, error)) return 'succeeded';
	if (error.code === 'FLOTILLA_CANCELLED') return 'cancelled';
	const { timeoutMs = limits.callTimeoutMs } = operation;
	if (isImpatience(error.code, tookMs, timeoutMs)) return 'cancelled';
	// A database that cancels a slow statement is there.
	return failures.has(error.code) && !error.details.isTimeout ? 'failed' : 'succeeded';
}
