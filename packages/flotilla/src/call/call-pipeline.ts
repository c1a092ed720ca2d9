import { captureAsyncContext } from '../context/async-context.ts';
import { Cancellation } from '../context/cancellation.ts';
import { isConsistency } from '../context/consistency.ts';
import type { Context } from '../context/context.ts';
import { currentContext, runInContext } from '../context/current.ts';
import { reservedKeyPrefix } from '../context/identity.ts';
import type { Principal } from '../context/principal.ts';
import { TraceContext } from '../context/trace-context.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { type DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import type { Checked, WireSchema } from '../contract/schema.ts';
import { checkWhole } from '../contract/union-values.ts';
import { schemaVersionOf } from '../contract/upcast.ts';
import { storedForm, wireForm } from '../contract/wire-form.ts';
import { type ErrorCode, errorTable } from '../errors/error-table.ts';
import { withCauses } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { isRecordedError } from '../errors/recorded-errors.ts';
import type { Host } from '../host/host.ts';
import { InFlight } from '../host/in-flight.ts';
import type { LogLevel } from '../host/logs.ts';
import type { Limits } from '../limits.ts';
import type { Activity, Telemetry } from '../telemetry/telemetry.ts';
import type { Mesh } from '../transport/mesh.ts';
import type { CallAdmission } from './admission/call-admission.ts';
import type { Branch } from './atomic-calls.ts';
import { authorizationError } from './authorization.ts';
import { CallActivities } from './call-activities.ts';
import { CallContext, type InvokeOptions, usingPlatform } from './call-context.ts';
import {
	cancelledError,
	deadlineError,
	drainTimeoutError,
	effectWhileRunning,
	notStartedError,
} from './cancellation-errors.ts';
import { Deadlines, type Expiring } from './deadlines.ts';
import { effectSoFar, explainKeyReuse, failureOf, invalid, stackOf } from './failure.ts';
import type { InnerCommand } from './inner-commands.ts';
import { ifRecorded, mayBeRetry } from './invalid-retry.ts';
import type { Logger } from './logger.ts';
import { isAdmissionRejection } from './retry.ts';
import { SentInput, upcastError, upcastInput } from './sent-input.ts';
import { StreamingResult } from './streaming-result.ts';
import { SupervisedCalls } from './supervised-calls.ts';

/** An operation that this process can run. */
export interface LocalOperation {
	readonly operation: Operation;
	/** The handler with everything around it, such as the idempotency of a command. */
	readonly run: (input: never, call: never) => unknown;
	readonly logger: Logger;
	/** Whether `run` only passes the call on to another version of the operation. */
	readonly isForwarding?: boolean;
	/** For a command with records: whether an earlier attempt of the call has left one, or is about to. */
	readonly hasRecord?: ((call: CallContext) => Promise<boolean>) | undefined;
}

export interface CallPipelineParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
	readonly mesh?: Mesh | undefined;
	/** Absent in a process with neither a transport nor a database, where no call could wait. */
	readonly admission?: CallAdmission | undefined;
}

interface Registered extends LocalOperation {
	readonly activities: CallActivities;
	/** Whether it runs in another process; `run` then sends the call there. */
	readonly isRemote: boolean;
	/** Whether its callee is no service, and so has no records. */
	readonly isExternalApi?: boolean;
	/** Replaces `run` for a call with a `Supervisor`. */
	readonly runSupervised: LocalOperation['run'];
}

/**
 * Runs every call, wherever its callee is: validation, copies instead of shared objects, context,
 * deadline, cancellation and telemetry are the same for all.
 */
export class CallPipeline {
	/** Decides the calls that are served here, also those within this process. */
	readonly mesh: Mesh | undefined;
	readonly limits: Limits;
	readonly admission: CallAdmission | undefined;
	readonly #host: Host;
	readonly #telemetry: Telemetry;
	readonly #deadlines: Deadlines;
	readonly #supervised: SupervisedCalls;
	readonly #operations = new Map<string, Registered>();
	#remote: ((operation: Operation) => LocalOperation) | undefined;
	#inFlight = 0;
	#streams = 0;
	/** Streaming results with readers outside the fleet, which may never end by themselves. */
	readonly #openOutside = new InFlight<StreamingResult>();
	#closing: Promise<void> | undefined;
	#idle: (() => void) | undefined;

	constructor({ host, telemetry, limits, mesh, admission }: CallPipelineParts) {
		this.limits = limits;
		this.mesh = mesh;
		this.admission = admission;
		this.#host = host;
		this.#telemetry = telemetry;
		this.#deadlines = new Deadlines(host.clock);
		this.#supervised = new SupervisedCalls(host.clock, this.#deadlines, limits.callTimeoutMs);
		const { metrics } = telemetry;
		metrics.gauge('flotilla.calls.limit', 'The most calls in progress.', {}).value =
			limits.callsInFlight;
		const active = metrics.gauge('flotilla.calls.active', 'Calls in progress.', {});
		metrics.observe(() => {
			active.value = this.#inFlight;
		});
	}

	register(local: LocalOperation): void {
		this.#register(local, false);
	}

	/** Adds an operation of an external API, which only callers in this process can reach. */
	registerExternal(external: LocalOperation): void {
		this.#register({ ...external, isExternalApi: true }, true);
	}

	/** Sets how operations are called that do not run here. */
	callElsewhere(remote: (operation: Operation) => LocalOperation): void {
		this.#remote = remote;
	}

	/** An operation that runs in this process. */
	localOperation(address: string): Operation | undefined {
		const target = this.#operations.get(address);
		return target === undefined || target.isRemote ? undefined : target.operation;
	}

	#register(
		local: LocalOperation & Pick<Registered, 'isExternalApi'>,
		isRemote: boolean,
	): Registered {
		const { operation, run, isForwarding } = local;
		const activities = new CallActivities(this.#telemetry, operation, isRemote);
		const runSupervised: Registered['runSupervised'] =
			isRemote || isForwarding ? run : (input, call) => this.#supervised.run(run, input, call);
		const registered = { ...local, activities, isRemote, runSupervised };
		this.#operations.set(operation.address, registered);
		return registered;
	}

	#targetOf(operation: Operation): Registered | undefined {
		const known = this.#operations.get(operation.address);
		if (known !== undefined || this.#remote === undefined) return known;
		return this.#register(this.#remote(operation), true);
	}

	/** Calls an operation with a single result. */
	invoke(operation: Operation, input: unknown, options?: InvokeOptions): Promise<unknown> {
		const parent = usingPlatform(currentContext());
		const atomic = parent instanceof CallContext ? parent.command?.atomic : undefined;
		if (atomic === undefined || operation.kind === 'query') {
			return this.#invoke(operation, parent, input, options);
		}
		return atomic.ask(operation, options?.idempotencyKey, () =>
			this.#invoke(operation, parent, input, options),
		);
	}

	#invoke(
		operation: Operation,
		parent: Context | undefined,
		input: unknown,
		options: InvokeOptions | undefined,
	): Promise<unknown> {
		const target = this.#targetOf(operation);
		const startMs = this.#host.clock.monotonicMs();
		const sent = new SentInput(input, options?.schemaVersion ?? schemaVersionOf(operation));
		const inner = innerCommandOf(operation, parent, input, options);
		const opened =
			inner?.rejection ??
			this.#rejection(operation, target, parent) ??
			this.#tooManyCalls(operation, parent, options) ??
			this.#open(target as Registered, parent, sent, startMs, options, inner);
		if (opened instanceof FlotillaError) {
			inner?.unresolved();
			this.#reportRejection(target, parent, startMs, options, opened);
			return Promise.reject(opened);
		}
		this.#inFlight++;
		return new Promise((resolve, reject) => {
			const pending = new PendingCall(this, target as Registered, opened, startMs, resolve, reject);
			pending.begin();
		});
	}

	/** Calls an operation with a streaming result. */
	stream(operation: Operation, input: unknown, options?: InvokeOptions): AsyncIterable<unknown> {
		const asCaller = captureAsyncContext();
		const open = (): StreamingResult => this.#openStream(operation, input, options);
		return { [Symbol.asyncIterator]: () => asCaller(open) };
	}

	#openStream(
		operation: Operation,
		input: unknown,
		options: InvokeOptions | undefined,
	): StreamingResult {
		const parent = currentContext();
		const target = this.#targetOf(operation);
		const startMs = this.#host.clock.monotonicMs();
		const opened =
			this.#rejection(operation, target, parent) ??
			this.#tooManyStreams(operation) ??
			this.#open(target as Registered, parent, new SentInput(input, 1), startMs, options);
		if (opened instanceof FlotillaError) {
			this.#reportRejection(target, parent, startMs, options, opened);
			throw opened;
		}
		this.#streams++;
		const result = new StreamingResult({
			call: opened.call,
			asCaller: captureAsyncContext(),
			wire: opened.wire,
			deadlines: this.#deadlines,
			admission: target?.isRemote ? undefined : this.admission,
			run: whileAllowed(target?.isRemote ? undefined : this.mesh, (target as Registered).run),
			ended: (error) => {
				this.#streams--;
				this.#openOutside.delete(result);
				this.#ended(opened, startMs, error);
			},
		});
		if (parent === undefined) this.#openOutside.add(result);
		return result;
	}

	/**
	 * Rejects new calls, ends the streaming results of outside readers, and resolves when the calls in
	 * progress have ended. Cancels those that are left after `drainMs`.
	 */
	close(): Promise<void> {
		this.#closing ??= this.#drain(this.limits.drainMs);
		return this.#closing;
	}

	async #drain(drainMs: number): Promise<void> {
		for (const stream of this.#openOutside.values()) stream.expire('closing');
		if (this.#inFlight + this.#streams > 0) {
			await new Promise<void>((resolve) => {
				const timer = this.#host.clock.setTimer(drainMs, resolve);
				this.#idle = () => {
					timer.cancel();
					resolve();
				};
			});
		}
		this.#operations.clear();
		this.#deadlines.close();
	}

	#rejection(
		operation: Operation,
		target: Registered | undefined,
		parent: Context | undefined,
	): FlotillaError | undefined {
		if (parent?.inTransaction) {
			const message = `${operation.address} was called inside a transaction and did not run.`;
			return new FlotillaError('FLOTILLA_CALL_IN_TX', message);
		}
		if (parent instanceof CallContext && parent.command?.state === 'betweenSteps') {
			const message = `${operation.address} did not run: ${parent.operation.address} called it outside of a step.`;
			return new FlotillaError('FLOTILLA_CALL_OUTSIDE_STEP', message);
		}
		if (parent instanceof CallContext && operation.kind !== 'query') {
			const rejection = innerCommandRejection(operation, parent);
			if (rejection !== undefined) return rejection;
		}
		// During closing, calls in progress may still make the calls that they need.
		if (target === undefined || (this.#closing !== undefined && parent === undefined)) {
			const message = `${operation.address} does not run in this process, or is stopping.`;
			return new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		}
		const { callDepth } = this.limits;
		if (parent instanceof CallContext && parent.depth >= callDepth) {
			const message = `${operation.address} was rejected: it is nested in ${callDepth} calls (limit 'callDepth'), probably a cycle.`;
			return new FlotillaError('FLOTILLA_OVERLOADED', message);
		}
		return undefined;
	}

	/** Background calls leave half of the capacity to users. */
	#tooManyCalls(
		operation: Operation,
		parent: Context | undefined,
		options: InvokeOptions | undefined,
	): FlotillaError | undefined {
		const { callsInFlight } = this.limits;
		const isBackground = (parent?.priority ?? options?.remote?.priority) === 'background';
		if (this.#inFlight < (isBackground ? callsInFlight / 2 : callsInFlight)) return undefined;
		const limit = isBackground
			? `half of the limit 'callsInFlight' of ${callsInFlight}`
			: "limit 'callsInFlight'";
		const message = `${operation.address} was rejected: ${this.#inFlight} calls are in flight (${limit}).`;
		return new FlotillaError('FLOTILLA_OVERLOADED', message);
	}

	#tooManyStreams(operation: Operation): FlotillaError | undefined {
		if (this.#streams < this.limits.streamingCalls) return undefined;
		const message = `${operation.address} was rejected: ${this.#streams} streaming calls are open (limit 'streamingCalls').`;
		return new FlotillaError('FLOTILLA_OVERLOADED', message);
	}

	#open(
		target: Registered,
		parent: Context | undefined,
		sent: SentInput,
		startMs: number,
		options: InvokeOptions | undefined,
		inner?: InnerCommand,
	): OpenedCall | FlotillaError {
		const { operation } = target;
		const principal = options?.principal ?? parent?.principal;
		const isExternal = options?.isExternal ?? false;
		const peer =
			parent instanceof CallContext ? parent.service : (options?.remote?.peer ?? options?.peer);
		const denial = target.isRemote
			? undefined
			: this.#denial(operation, peer, principal, isExternal);
		if (denial !== undefined) return denial;
		if (isExternal && options?.principal && !options.remote)
			this.mesh?.authenticated(options.principal);
		const consistency = options?.consistency;
		const badOption = levelError(operation, consistency) ?? reservedKeyError(operation, options);
		if (badOption !== undefined) return badOption;
		const current = upcastInput(operation, sent);
		if ('problem' in current) return upcastError(operation, current);
		const timeoutMs = options?.timeoutMs ?? operation.timeoutMs ?? this.limits.callTimeoutMs;
		// `SupervisedCalls` enforces the timeout of a supervised call.
		const ownMs = options?.supervisor === undefined ? startMs + timeoutMs : Infinity;
		const deadlineMs =
			parent !== undefined && parent.deadlineMs < ownMs ? parent.deadlineMs : ownMs;
		const cause = parent?.cancellation ?? options?.cancelledBy;
		if (cause?.reason !== undefined) return notStartedError(operation, cause.reason);
		if (!(deadlineMs > startMs)) return deadlineError(operation);
		const handed = options?.cancellation && {
			cancellation: options.cancellation,
			release: nothing,
		};
		const followed = handed ?? (options?.signal && Cancellation.follow(options.signal));
		if (followed?.cancellation.reason !== undefined) {
			return notStartedError(operation, followed.cancellation.reason);
		}
		const cancellation = followed?.cancellation ?? new Cancellation();
		const call = new CallContext({
			operation,
			trace: this.#traceOf(parent, options),
			deadlineMs,
			parent,
			principal,
			isExternal,
			cancellation,
			peer,
			priority: options?.remote?.priority,
			isIncoming: options?.remote !== undefined,
			isAccepted: options?.remote?.isAccepted,
			clientAddress: options?.clientAddress,
			operatorRetries: options?.operatorRetries,
			depth: parent instanceof CallContext ? parent.depth + 1 : (options?.remote?.depth ?? 0),
			input: current.value,
			sent,
			idempotencyKey: options?.idempotencyKey,
			origin: options?.origin,
			forwarding: options?.forwarding,
			onlyRecorded: options?.onlyRecorded ?? false,
			followsCommand: options?.followsCommand,
			inner,
			branch: branchOf(operation, parent, options),
			supervisor: options?.supervisor,
			consistency,
			seen: parent === undefined ? options?.seen : parent.seen,
			host: this.#host,
			logger: target.logger,
		});
		const activity = target.activities.of(call.peer, options);
		const release =
			cause === undefined
				? followed?.release
				: forwardCancellation(cause, cancellation, followed?.release);
		return new OpenedCall(call, activity, options, release);
	}

	/** Checks the rules of the mesh, and the scopes of a caller from outside. */
	#denial(
		operation: Operation,
		peer: string | undefined,
		principal: Principal | undefined,
		isExternal: boolean,
	): FlotillaError | undefined {
		const denial = this.mesh?.denial(peer, operation.service, operation.name);
		return denial ?? (isExternal ? authorizationError(operation, principal) : undefined);
	}

	get deadlines(): Deadlines {
		return this.#deadlines;
	}

	/** Called when a call ends, with its error if it failed. */
	finished(opened: OpenedCall, startMs: number, error: unknown): void {
		this.#inFlight--;
		this.#ended(opened, startMs, error);
	}

	#ended({ call, activity, release }: OpenedCall, startMs: number, error: unknown): void {
		release?.();
		call.command?.end((error as DeclaredError | FlotillaError | undefined)?.effect);
		if (error === undefined) activity.ended(call.trace, startMs, 'ok');
		else this.#reportFailure(activity, call, startMs, error as DeclaredError | FlotillaError);
		this.#signalIdle();
	}

	#reportFailure(
		activity: Activity,
		call: CallContext,
		startMs: number,
		error: DeclaredError | FlotillaError,
	): void {
		if (error.effect === 'none') call.tookNoEffect();
		if (!isDeclaredError(error)) call.inner?.unresolved();
		const { code, message, effect, cause } = error;
		const fields: Record<string, unknown> = { effect, error: message };
		if (bugs.has(code) && cause !== undefined) fields.stack = stackOf(cause);
		activity.ended(call.trace, startMs, code, fields, logLevelOf(error));
		this.reportBug(call, error);
	}

	/** Reports to the host a failure that is neither declared, nor the caller's mistake, nor a reason to retry. */
	reportBug({ operation }: CallContext, error: DeclaredError | FlotillaError): void {
		if (this.#host.onHandlerError === undefined || isDeclaredError(error)) return;
		const { code, cause } = error;
		if (errorTable[code]?.status !== 500 || isRecordedError(code)) return;
		// Another process has reported its own failure. Only the caller sees that a response does not fit its contract.
		const isRemote = this.#operations.get(operation.address)?.isRemote;
		const root = withCauses(error).at(-1);
		const isReceived = isRemote && isFlotillaError(root) && errorTable[root.code]?.status === 500;
		if (isReceived && code !== 'FLOTILLA_OUTPUT_INVALID') return;
		const isWrapper = code === 'FLOTILLA_HANDLER_FAILED' && cause !== undefined;
		this.#host.onHandlerError(operation.address, isWrapper ? cause : error);
	}

	/** Counts and traces a rejected call. Logs it only at a low level, because an overload causes many. */
	#reportRejection(
		target: Registered | undefined,
		parent: Context | undefined,
		startMs: number,
		options: InvokeOptions | undefined,
		{ code, message, effect }: FlotillaError,
	): void {
		const trace = this.#traceOf(parent, options);
		const peer = parent instanceof CallContext ? parent.service : options?.remote?.peer;
		target?.activities
			.of(peer, options)
			.ended(trace, startMs, code, { effect, error: message }, 'debug');
	}

	#traceOf(parent: Context | undefined, options: InvokeOptions | undefined): TraceContext {
		const cause = options?.trace ?? parent?.trace;
		return cause === undefined
			? TraceContext.root(this.#host.random)
			: cause.child(this.#host.random);
	}

	#signalIdle(): void {
		if (this.#inFlight + this.#streams === 0) this.#idle?.();
	}
}

/** Rejects an unknown consistency level, and a weak one for a command. */
function levelError({ kind, address }: Operation, level: unknown): FlotillaError | undefined {
	if (level === undefined) return undefined;
	if (kind === 'query' ? isConsistency(level) : level === 'strong') return undefined;
	const allowed = kind === 'query' ? "'strong', 'causal' or 'eventual'" : "'strong' for a command";
	const message = `${address} did not run: its option 'consistency' is '${String(level)}', but must be ${allowed}.`;
	return new FlotillaError('FLOTILLA_INPUT_INVALID', message, { details: { operation: address } });
}

/** A handler may pass on the key of a client, which must not reach the record of a key that the platform has made. */
function reservedKeyError(
	{ address }: Operation,
	options: InvokeOptions | undefined,
): FlotillaError | undefined {
	const key = options?.origin === undefined ? options?.idempotencyKey : undefined;
	if (typeof key !== 'string' || !key.startsWith(reservedKeyPrefix)) return undefined;
	const message = `${address} did not run: idempotency keys that begin with 'flotilla:' are reserved.`;
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_IDEMPOTENCY_KEY_INVALID', message, { details });
}

/** Checks the mesh's rules before each item, so that a stream ends when its caller loses permission. */
function whileAllowed(mesh: Mesh | undefined, run: LocalOperation['run']): LocalOperation['run'] {
	if (mesh === undefined) return run;
	return async function* (input, call: CallContext) {
		for await (const item of (await run(input, call as never)) as AsyncIterable<unknown>) {
			const rejection = mesh.withdrawal(call.peer, call.operation);
			if (rejection !== undefined) throw rejection;
			yield item;
		}
	};
}

/** Cancels `to` when `from` is cancelled. Returns a function that ends this, and calls `releaseSignal`. */
function forwardCancellation(
	from: Cancellation,
	to: Cancellation,
	releaseSignal: (() => void) | undefined,
): () => void {
	const listener = (reason: FlotillaError): void => to.cancel(reason);
	from.subscribe(listener);
	return () => {
		releaseSignal?.();
		from.unsubscribe(listener);
	};
}

function nothing(): void {}

const bugs: ReadonlySet<string> = new Set<ErrorCode>([
	'FLOTILLA_HANDLER_FAILED',
	'FLOTILLA_OUTPUT_INVALID',
	'FLOTILLA_NONDETERMINISTIC_RETRY',
]);

function logLevelOf(error: DeclaredError | FlotillaError): LogLevel {
	if (isAdmissionRejection(error)) return 'debug';
	if (isDeclaredError(error) || error.code === 'FLOTILLA_CANCELLED') return 'info';
	return bugs.has(error.code) ? 'error' : 'warn';
}

/** The error for a command whose caller must not have any further effect. */
function innerCommandRejection(
	{ address }: Operation,
	{ operation: caller, branch, command, cancellation }: CallContext,
): FlotillaError | undefined {
	if (branch !== undefined) {
		const message = `${address} did not run: ${caller.address}, which calls it, takes part in a transaction of another service.`;
		return new FlotillaError('FLOTILLA_ATOMIC_CALL', message);
	}
	// A cancelled caller passes its own reason on.
	if (command?.failedWith !== undefined && cancellation.reason === undefined) {
		const message = `${address} did not run: ${caller.address}, which calls it, has already failed.`;
		return new FlotillaError('FLOTILLA_CALLER_FAILED', message);
	}
	return undefined;
}

/** Derives the idempotency key of a command that another command's handler calls. `undefined` if the call has an explicit key. */
function innerCommandOf(
	{ kind, address }: Operation,
	parent: Context | undefined,
	input: unknown,
	options: InvokeOptions | undefined,
): InnerCommand | undefined {
	if (kind === 'query' || options?.idempotencyKey !== undefined) return undefined;
	if (!(parent instanceof CallContext) || parent.command === undefined) return undefined;
	return parent.innerCommands.begin(address, input);
}

/** The part of a command in a transaction of the service that calls it. */
function branchOf(
	{ kind }: Operation,
	parent: Context | undefined,
	options: InvokeOptions | undefined,
): Branch | undefined {
	if (kind === 'query') return undefined;
	return parent instanceof CallContext ? parent.command?.atomic?.branch : options?.remote?.branch;
}

/**
 * Objects that live as long as a call are instances of classes. If a burst makes most objects of one literal survive a collection,
 * V8 allocates them in the old generation from then on, where each keeps its finished call alive (pretenuring).
 */
class OpenedCall {
	readonly call: CallContext;
	readonly activity: Activity;
	/** Whether the result is returned in wire form. */
	readonly wire: boolean;
	readonly onReplay: (() => void) | undefined;
	/** Unsubscribes from the parent's cancellation and the caller's signal. */
	readonly release: (() => void) | undefined;

	constructor(
		call: CallContext,
		activity: Activity,
		options: InvokeOptions | undefined,
		release: (() => void) | undefined,
	) {
		this.call = call;
		this.activity = activity;
		this.wire = options?.wire ?? false;
		this.onReplay = options?.onReplay;
		this.release = release;
	}
}

/** A call between its start and its single result. */
class PendingCall implements Expiring {
	readonly deadlineMs: number;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	readonly #pipeline: CallPipeline;
	readonly #target: Registered;
	readonly #opened: OpenedCall;
	readonly #startMs: number;
	readonly #resolve: (value: unknown) => void;
	readonly #reject: (error: unknown) => void;
	#responded = false;
	/** Whether it waits for admission, so that it has had no effect. */
	#isQueued = false;
	/** The error of an invalid input. It applies unless an earlier attempt, whose input was still valid, has a response. */
	#invalidity: FlotillaError | undefined = undefined;

	constructor(
		pipeline: CallPipeline,
		target: Registered,
		opened: OpenedCall,
		startMs: number,
		resolve: (value: unknown) => void,
		reject: (error: unknown) => void,
	) {
		this.#pipeline = pipeline;
		this.#target = target;
		this.#opened = opened;
		this.#startMs = startMs;
		this.#resolve = resolve;
		this.#reject = reject;
		this.deadlineMs = opened.call.deadlineMs;
	}

	begin(): void {
		const { call, release } = this.#opened;
		this.#pipeline.deadlines.add(this);
		// Only a call that can be cancelled has a `release`.
		if (release !== undefined) {
			call.cancellation.subscribe((reason) => {
				const awaitsHandler =
					call.supervisor !== undefined && reason.code === 'FLOTILLA_DEADLINE_EXCEEDED';
				if (!awaitsHandler) this.#fail(cancelledError(call, reason));
			});
		}
		const { input } = this.#target.operation;
		if (input === undefined) this.#admit(undefined);
		else this.#check(input, call.input, (checked) => this.#afterInput(checked));
	}

	/** Validates a value. The call gets a response even if the validator throws or rejects. */
	#check(schema: WireSchema, value: unknown, use: (checked: Checked) => void): void {
		try {
			const checked = checkWhole(schema, value);
			if (checked instanceof Promise) {
				checked.then(use).catch((error: unknown) => this.#onThrown(error));
			} else use(checked);
		} catch (error) {
			this.#onThrown(error);
		}
	}

	expire(why: 'deadline' | 'closing'): void {
		const { call } = this.#opened;
		const effect = this.#isQueued ? 'none' : effectWhileRunning(call);
		const error =
			why === 'deadline'
				? deadlineError(call.operation, effect)
				: drainTimeoutError(call.operation, effect, this.#pipeline.limits.drainMs);
		this.#fail(error);
		call.cancellation.cancel(error);
	}

	#afterInput(checked: Checked): void {
		if (checked.issues === undefined) this.#admit(checked.value);
		else {
			const { operation, isRemote, isForwarding, hasRecord } = this.#target;
			const { call } = this.#opened;
			const error = invalid('FLOTILLA_INPUT_INVALID', operation, 'The input', checked.issues);
			const mayKnow = hasRecord !== undefined || isRemote || isForwarding;
			if (mayKnow && mayBeRetry(call) && !this.#target.isExternalApi) {
				this.#invalidity = error;
				call.onlyRecorded = true;
				this.#admit(call.input);
			} else this.#fail(error);
		}
	}

	/** Comes after the validation, whose copy of the input the caller cannot change while the call waits. */
	#admit(input: unknown): void {
		const { call } = this.#opened;
		const admitted = this.#target.isRemote ? undefined : this.#pipeline.admission?.admit(call);
		if (admitted === undefined) {
			this.#run(input);
			return;
		}
		this.#isQueued = true;
		admitted.then(
			() => {
				this.#isQueued = false;
				this.#run(input);
			},
			(error: unknown) => this.#fail(error),
		);
	}

	#run(input: unknown): void {
		if (this.#responded) return;
		const { call } = this.#opened;
		try {
			const own = call.supervisor === undefined ? this.#target.run : this.#target.runSupervised;
			const invalidity = this.#invalidity;
			const run = invalidity ? ifRecorded(own, this.#target.hasRecord, invalidity) : own;
			const result = runInContext(call, run, input as never, call as never);
			if (isThenable(result)) {
				result.then(
					(value) => this.#afterRun(value),
					(error: unknown) => this.#onThrown(error),
				);
			} else this.#afterRun(result);
		} catch (error) {
			this.#onThrown(error);
		}
	}

	#afterRun(result: unknown): void {
		if (this.#responded) return;
		const { output } = this.#target.operation;
		const { command } = this.#opened.call;
		if (command !== undefined && command.source !== 'handler') this.#afterReplay(output, result);
		else if (output === undefined) this.#respond(undefined);
		else if (command?.checkedOutput !== undefined)
			this.#afterOutput(output, result, command.checkedOutput);
		else this.#check(output, result, (checked) => this.#afterOutput(output, result, checked));
	}

	/**
	 * Returns the result of the first attempt, although the contract may have changed since. For a caller in this process
	 * the schema converts the result, if it can.
	 */
	#afterReplay(output: WireSchema | undefined, recorded: unknown): void {
		if (this.#opened.wire) this.#respond(recorded);
		else if (output === undefined) this.#respond(undefined);
		else {
			this.#check(output, recorded, (checked) =>
				this.#respond(checked.issues === undefined ? checked.value : recorded),
			);
		}
	}

	#afterOutput(output: WireSchema, result: unknown, checked: Checked): void {
		const { call, wire } = this.#opened;
		if (checked.issues === undefined) {
			// A recorded response must be the same as its replay.
			const formOf = call.command?.checkedOutput === undefined ? wireForm : storedForm;
			this.#respond(wire ? formOf(output, result, checked.value) : checked.value);
			return;
		}
		const effect = effectSoFar(call, undefined);
		const { issues } = checked;
		this.#fail(invalid('FLOTILLA_OUTPUT_INVALID', call.operation, 'The output', issues, effect));
	}

	#onThrown(thrown: unknown): void {
		const { call, wire } = this.#opened;
		// A handler may crash after its deadline, too.
		if (this.#responded) this.#pipeline.reportBug(call, failureOf(call, thrown));
		else this.#fail(failureOf(call, thrown, wire));
	}

	#respond(value: unknown): void {
		if (this.#responded) return;
		this.#responded = true;
		this.#pipeline.deadlines.remove(this);
		this.#reportReplay();
		this.#resolve(value);
		this.#pipeline.finished(this.#opened, this.#startMs, undefined);
	}

	#fail(thrown: unknown): void {
		if (this.#responded) return;
		this.#responded = true;
		this.#pipeline.deadlines.remove(this);
		const error = explainKeyReuse(this.#opened.call, thrown);
		if (isDeclaredError(error)) this.#reportReplay();
		this.#reject(error);
		this.#pipeline.finished(this.#opened, this.#startMs, error);
	}

	#reportReplay(): void {
		const { call, onReplay } = this.#opened;
		if (call.command?.source === 'record') onReplay?.();
	}
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
	return typeof (value as PromiseLike<unknown> | null | undefined)?.then === 'function';
}
