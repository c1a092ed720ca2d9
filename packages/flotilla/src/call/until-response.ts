import { traitsOf } from '../context/identity.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { type Redirect, redirectIn } from '../errors/wrong-shard.ts';
import { backoffMs } from '../host/backoff.ts';
import { onShard } from '../host/registry.ts';
import type { Limits } from '../limits.ts';
import type { CalledService } from '../transport/discovery/called-service.ts';
import type { Target } from '../transport/discovery/target.ts';
import { bareMessage } from '../transport/error-body.ts';
import { transportLimits } from '../transport/limits.ts';
import { Attempt, type AttemptOwner, type RemoteOperation } from './attempt.ts';
import type { CallContext } from './call-context.ts';
import type { Expiring } from './deadlines.ts';
import { callLimits } from './limits.ts';
import { isNested, isRetried, isShed, mayRetry } from './retry.ts';
import { sleep } from './sleep.ts';

const retryFirstMs = 20;

/** A failed attempt. It has no target if none could be chosen. */
interface Failed {
	readonly target: Target | undefined;
	readonly error: FlotillaError;
}

/**
 * Calls an operation in other processes until an instance responds, within the bounds for that service: a
 * bulkhead, a retry budget, and a circuit breaker for each instance. All attempts share one idempotency key.
 *
 * Rejects with the error of the last attempt, with the effect of all; with `FLOTILLA_OVERLOADED` without one.
 */
export function untilResponse<T>(remote: RemoteOperation<T>, call: CallContext): Promise<T> {
	return new Promise((resolve, reject) => new Attempts(remote, call, resolve, reject).begin());
}

/**
 * The attempts of one call. Callbacks drive it, and its silence is an entry in the wheel of deadlines, so a first
 * attempt that succeeds needs no further promise and no timer.
 */
class Attempts<T> implements AttemptOwner<T>, Expiring {
	/** The time at which the attempts in flight count as silent. */
	deadlineMs = Number.POSITIVE_INFINITY;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	/** For a sharded service, it has the instances of one shard. */
	remote: RemoteOperation<T>;
	readonly call: CallContext;
	readonly #resolve: (response: T) => void;
	readonly #reject: (error: unknown) => void;
	/** The first attempt or the latest retry, and its hedges. */
	#parallel: readonly Attempt<T>[] = none;
	#failed: readonly Failed[] = none;
	#redirects = 0;
	#isInBulkhead = false;
	#releaseShare: (() => void) | undefined;

	constructor(
		remote: RemoteOperation<T>,
		call: CallContext,
		resolve: (response: T) => void,
		reject: (error: unknown) => void,
	) {
		this.remote = remote;
		this.call = call;
		this.#resolve = resolve;
		this.#reject = reject;
		if (remote.instances.routes.isUsed)
			this.#turnTo(remote.instances.routes.nameFor(this.#calledName, call.principal?.tenant));
	}

	get #calledName(): string {
		return `${this.call.operation.service}@${this.call.operation.version}`;
	}

	#turnTo(name: string): void {
		const service = this.remote.instances.service(name);
		if (service !== this.remote.service) this.remote = { ...this.remote, service };
	}

	begin(): void {
		const { service, host } = this.remote;
		this.#isInBulkhead = service.bulkhead.enter(this.call.priority);
		if (!this.#isInBulkhead || !this.#claimShare()) {
			this.#leaveBulkhead();
			throw overloaded(this.call.operation, service);
		}
		const nowMs = this.#nowMs();
		service.budget.called(nowMs);
		host.onState?.('call.sent');
		this.#choose(nowMs);
	}

	/** The calls of one client, which may all wait in an overloaded service, must leave room for those of others. */
	#claimShare(): boolean {
		const { bulkhead } = this.remote.service;
		const { clientAddress } = this.call;
		if (clientAddress === undefined || !bulkhead.isContended) return true;
		this.#releaseShare = bulkhead.claim(clientAddress);
		return this.#releaseShare !== undefined;
	}

	#choose(nowMs: number, avoid?: Target): void {
		let chosen: Target | Promise<Target>;
		try {
			chosen = this.remote.service.choose(avoid, this.call);
		} catch (error) {
			this.#retryOrFail(undefined, error);
			return;
		}
		// Begin at once: the next choice must see this call, or a burst would all go to one instance, or all probe it.
		if (chosen instanceof Promise) this.#sendWhenConnected(chosen);
		else this.#sendUnlessCancelled(chosen, nowMs);
	}

	#sendWhenConnected(connecting: Promise<Target>): void {
		connecting.then(
			(target) => this.#sendUnlessCancelled(target, this.#nowMs()),
			(error) => this.#retryOrFail(undefined, error),
		);
	}

	/** The caller may have cancelled during a backoff, or while the connection was opened. */
	#sendUnlessCancelled(target: Target, nowMs: number): void {
		const { reason } = this.call.cancellation;
		if (reason === undefined) this.#send(target, nowMs);
		else this.#retryOrFail(target, reason);
	}

	#send(target: Target, nowMs: number): void {
		const { connection } = target;
		if (connection === undefined) {
			this.failed(target, justStopped(this.call.operation));
			return;
		}
		const attempt = new Attempt(this, target, connection, nowMs);
		// Not a literal, which V8 may pretenure.
		this.#parallel = this.#parallel.toSpliced(this.#parallel.length, 0, attempt);
		this.#watchSilence(nowMs);
		this.call.command?.on('begin');
		attempt.send();
	}

	/** The wait doubles with each hedge. */
	#watchSilence(nowMs: number): void {
		const { service, limits, deadlines } = this.remote;
		const silentMs = silentMsOf(service, this.call, limits);
		if (silentMs === undefined) return;
		this.deadlineMs = nowMs + silentMs * 2 ** (this.#parallel.length - 1);
		deadlines.remove(this);
		deadlines.add(this);
	}

	/** The attempts in flight have been silent for the time that `silentMsOf` allows. */
	expire(why: 'deadline' | 'closing'): void {
		if (why === 'closing') return;
		if (this.call.operation.streaming) this.#stopCounting();
		else this.#hedge();
	}

	/**
	 * The call goes elsewhere, too, and the stalled attempt stays in flight: its instance may be back first. A supervised call stays where
	 * it is, because its slot and its key are taken until its handler has returned.
	 */
	stalled(attempt: Attempt<T>): void {
		const { call, remote } = this;
		const running = this.#running;
		if (call.supervisor !== undefined || !running.every(({ isStalled }) => isStalled)) return;
		if (running.length + this.#failed.length >= remote.limits.callAttempts) return;
		if (call.branch === undefined) this.#hedge();
		else if (this.#takeAnother() !== undefined) {
			// A participant must not prepare twice. The transaction aborts, and its caller repeats it as a whole.
			attempt.abandon();
			this.#retryOrFail(attempt.target, participantStalled(call.operation));
		}
	}

	/**
	 * Sends the call to one more instance, if the budget allows it. The first response wins. Further hedges may follow,
	 * because several instances may have lost power at once.
	 */
	#hedge(): void {
		const other = this.#takeAnother();
		if (other === undefined) return;
		this.remote.host.onState?.('call.hedged');
		this.#send(other, this.#nowMs());
	}

	/** An instance that does not have the call and may do better, if the budget allows one more attempt. */
	#takeAnother(): Target | undefined {
		const { operation } = this.call;
		const { service } = this.remote;
		const avoided = new Set(this.#running.map(({ target }) => target));
		for (const { target, error } of this.#failed) {
			if (target !== undefined && isShed(operation, error)) avoided.add(target);
			else if (!isRetried(error.code) || isNested(operation, error)) return undefined;
		}
		const other = service.connectedBeside(avoided, this.call.consistency);
		return other !== undefined && service.budget.take(this.#nowMs()) ? other : undefined;
	}

	get #running(): readonly Attempt<T>[] {
		return this.#parallel.filter(({ isRunning }) => isRunning);
	}

	/**
	 * A streaming result may have nothing to say for hours. So it soon stops counting as a call in progress, which would
	 * fill the bulkhead, make its instance look slow, or be the probe of a circuit breaker for all that time.
	 */
	#stopCounting(): void {
		this.#leaveBulkhead();
		for (const attempt of this.#parallel) attempt.stopCounting();
	}

	succeeded(response: T): void {
		this.#settle();
		this.call.command?.adopt('done');
		this.#resolve(response);
	}

	failed(target: Target, error: unknown): void {
		if (isFlotillaError(error) && this.#running.length > 0 && !isDecisive(this.call, error)) {
			// Its effect counts for the final error.
			this.#failed = [...this.#failed, { target, error }];
		} else this.#retryOrFail(target, error);
	}

	#retryOrFail(target: Target | undefined, error: unknown): void {
		const { call } = this;
		const { host, limits, deadlines } = this.remote;
		if (!isFlotillaError(error)) {
			call.command?.adopt('none');
			this.#fail(error);
			return;
		}
		if (this.#findsShard(target, error)) return;
		const failed = [...this.#failed, { target, error }];
		this.#failed = failed;
		for (const attempt of this.#parallel) attempt.abandon();
		this.#parallel = none;
		deadlines.remove(this);
		if (target !== undefined && isShed(call.operation, error)) {
			this.#retryElsewhere(target, error);
			return;
		}
		const waitMs =
			host.random.next() * backoffMs(failed.length, retryFirstMs, limits.callBackoffMaxMs);
		const again = this.#takeRetry(error, waitMs);
		if (error.effect === 'unknown') host.onState?.(again ? 'call.repeated' : 'call.given-up');
		if (!again) {
			this.#fail(finalError(call, error, failed));
			return;
		}
		const avoid = failed.findLast((one) => one.target)?.target;
		void sleep(host.clock, waitMs, call.cancellation).then(() =>
			this.#choose(this.#nowMs(), avoid),
		);
	}

	/** Sends the call to another shard, if the error says that its tenant may be there. That is no retry. */
	#findsShard(target: Target | undefined, error: FlotillaError): boolean {
		const { operation, principal } = this.call;
		const { routes } = this.remote.instances;
		const redirect = redirectIn(error, operation.service);
		if (redirect !== undefined) return this.#follow(redirect, { target, error });
		const isStale =
			target === undefined &&
			routes.forget(operation.service, principal?.tenant) &&
			!this.#redirects;
		if (isStale) {
			this.#settle();
			this.#beginAt(this.#calledName);
		}
		return isStale;
	}

	/** Returns false if the call cannot wait for the end of a move. It waits outside of the bulkhead, which other tenants need. */
	#follow(redirect: Redirect, failure: Failed): boolean {
		const { call } = this;
		const { host, limits, instances } = this.remote;
		const { routes } = instances;
		routes.learn(redirect);
		const isPaused =
			redirect.shard === undefined || this.#redirects >= transportLimits.shardRedirects;
		const waitMs = backoffMs(this.#redirects + 1, retryFirstMs, callLimits.pausedRetryMs);
		const mayWait =
			// A job would keep its slot. Its queue retries it.
			call.supervisor === undefined &&
			call.cancellation.reason === undefined &&
			waitMs < call.remainingMs &&
			routes.pausedCalls < limits.callsInFlight * callLimits.pausedCallsShare;
		if (isPaused && !mayWait) return false;
		this.#redirects++;
		this.#settle();
		const isUncertain = this.#failed.some(({ error }) => error.effect !== 'none');
		if (!isUncertain && failure.error.effect !== 'none') this.#failed = [...this.#failed, failure];
		else if (!isUncertain) call.command?.adopt('none');
		const { shard } = redirect;
		const name = shard === undefined ? undefined : onShard(this.#calledName, shard);
		if (!isPaused) this.#beginAt(name);
		else {
			routes.pausedCalls++;
			void sleep(host.clock, waitMs, call.cancellation).then(() => {
				routes.pausedCalls--;
				this.#beginAt(name);
			});
		}
		return true;
	}

	/** @param name Of the instances; by default the same as before. */
	#beginAt(name: string | undefined): void {
		this.#parallel = none;
		if (name !== undefined) this.#turnTo(name);
		try {
			this.begin();
		} catch (error) {
			this.#fail(finalError(this.call, error as FlotillaError, this.#failed));
		}
	}

	/** A call that an instance has shed gets one more attempt, at another instance. Waiting would help neither of them. */
	#retryElsewhere(overloaded: Target, error: FlotillaError): void {
		const { call } = this;
		const { limits, service } = this.remote;
		const failed = this.#failed;
		const isFirst = failed.find((one) => isShed(call.operation, one.error))?.error === error;
		const mayMove = isFirst && failed.length < limits.callAttempts;
		const other = mayMove
			? service.connectedBeside(new Set([overloaded]), call.consistency)
			: undefined;
		const nowMs = this.#nowMs();
		if (other !== undefined && service.budget.takeSpare(nowMs))
			this.#sendUnlessCancelled(other, nowMs);
		else this.#fail(finalError(call, error, failed));
	}

	/** Whether another attempt may follow after `waitMs`. If so, takes it from the budget. */
	#takeRetry(error: FlotillaError, waitMs: number): boolean {
		const { call } = this;
		const { limits, service } = this.remote;
		return (
			// A participant that may have prepared its changes must not do it again.
			(call.branch === undefined || error.effect === 'none') &&
			!isInterruptedUnderSupervision(call, error) &&
			mayRetry({
				code: error.code,
				attempts: this.#failed.length,
				attemptsMax: limits.callAttempts,
				waitMs,
				hasResponse: false,
				remainingMs: call.cancellation.reason === undefined ? call.remainingMs : 0,
				isNested: isNested(call.operation, error),
			}) &&
			service.budget.take(this.#nowMs())
		);
	}

	#fail(error: unknown): void {
		this.#settle();
		this.#reject(error);
	}

	#settle(): void {
		for (const attempt of this.#parallel) attempt.abandon();
		this.remote.deadlines.remove(this);
		this.#leaveBulkhead();
	}

	#leaveBulkhead(): void {
		if (this.#isInBulkhead) this.remote.service.bulkhead.leave();
		this.#isInBulkhead = false;
		this.#releaseShare?.();
		this.#releaseShare = undefined;
	}

	#nowMs(): number {
		return this.remote.host.clock.monotonicMs();
	}
}

const none: readonly never[] = [];

/** How long an attempt may be silent before `Attempts.expire` acts; `undefined` for any time. */
function silentMsOf(
	{ policy }: CalledService,
	{ operation, branch, supervisor }: CallContext,
	limits: Limits,
): number | undefined {
	if (operation.streaming) return callLimits.quietStreamMs;
	if (branch !== undefined || supervisor !== undefined) return undefined;
	return policy.attemptTimeoutMs ?? (operation.kind === 'query' ? limits.queryHedgeMs : undefined);
}

/**
 * Whether an error ends a call although another attempt is in flight. That attempt of a command may still take effect, and
 * may even be the cause of the error, by the locks that it holds.
 */
function isDecisive({ operation, command }: CallContext, error: FlotillaError): boolean {
	if (command !== undefined) return error.effect === 'done';
	return !isRetried(error.code) && !isShed(operation, error);
}

/** A supervisor has its own retries, which count crashes. A call that has killed an instance must not kill the next one at once. */
function isInterruptedUnderSupervision(call: CallContext, { details }: FlotillaError): boolean {
	if (details.interrupted !== call.operation.address || call.command === undefined) return false;
	return !traitsOf(call.origin).awaitsResult;
}

function participantStalled({ address }: Operation): FlotillaError {
	const message = `The instance that got ${address} has stalled: it does not respond to pings.`;
	return new FlotillaError('FLOTILLA_CONNECTION_LOST', message);
}

function justStopped({ service }: Operation): FlotillaError {
	return new FlotillaError('FLOTILLA_UNAVAILABLE', `The instance of ${service} has just stopped.`);
}

function overloaded({ address }: Operation, { policy }: CalledService): FlotillaError {
	const message = `${address} was not called: this process may have ${policy.concurrency} calls in flight to its service, and one client three quarters of them (limit 'callsPerService', or its entry in 'policies').`;
	return new FlotillaError('FLOTILLA_OVERLOADED', message, { details: { operation: address } });
}

/** The final error after all attempts. The pipeline passes it on unchanged. */
function finalError(
	{ operation, command }: CallContext,
	last: FlotillaError,
	failed: readonly Failed[],
): FlotillaError {
	const isUncertain = failed.some(({ error }) => error.effect !== 'none');
	const effect = isUncertain && last.effect === 'none' ? 'unknown' : last.effect;
	command?.adopt(effect);
	const asked = isRetried(last.code) && !isNested(operation, last) ? describeAsked(failed) : '';
	if (last.details.operation === operation.address && last.effect === effect && asked === '')
		return last;
	const details = { ...last.details, operation: operation.address };
	return new FlotillaError(last.code, bareMessage(last) + asked, { effect, details, cause: last });
}

/** A sentence that names the instances and why each failed; empty if none was asked. */
function describeAsked(failed: readonly Failed[]): string {
	const asked = failed.flatMap(({ target, error }) =>
		target ? `${target.address} with ${error.code}` : [],
	);
	return asked.length === 0 ? '' : ` Attempts failed at ${[...new Set(asked)].join(', ')}.`;
}
