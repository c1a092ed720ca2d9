import { captureAsyncContext } from '../context/async-context.ts';
import { Cancellation } from '../context/cancellation.ts';
import type { Context } from '../context/context.ts';
import { currentContext } from '../context/current.ts';
import type { Principal } from '../context/principal.ts';
import { TraceContext } from '../context/trace-context.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { type DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import { schemaVersionOf } from '../contract/upcast.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import { InFlight } from '../host/in-flight.ts';
import type { Limits } from '../limits.ts';
import type { Activity, Telemetry } from '../telemetry/telemetry.ts';
import type { Mesh } from '../transport/mesh.ts';
import type { CallAdmission } from './admission/call-admission.ts';
import type { Branch } from './atomic-calls.ts';
import { authorizationError } from './authorization.ts';
import { CallActivities } from './call-activities.ts';
import { CallContext, type InvokeOptions, usingPlatform } from './call-context.ts';
import { levelError, placeError, reservedKeyError } from './caller-mistakes.ts';
import { deadlineError, notStartedError } from './cancellation-errors.ts';
import { Deadlines } from './deadlines.ts';
import { bugIn, logFieldsOf, logLevelOf } from './failure-reports.ts';
import type { InnerCommand } from './inner-commands.ts';
import type { LocalOperation, Registered } from './local-operation.ts';
import { type CallOwner, OpenedCall, PendingCall } from './pending-call.ts';
import { SentInput, upcastError, upcastInput } from './sent-input.ts';
import { StreamingResult } from './streaming-result.ts';
import { SupervisedCalls } from './supervised-calls.ts';

export interface CallPipelineParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
	readonly mesh?: Mesh | undefined;
	/** Absent in a process with neither a transport nor a database, where no call could wait. */
	readonly admission?: CallAdmission | undefined;
	/** The names of the services that are sharded. */
	readonly sharded?: readonly string[];
}

/**
 * Runs every call, wherever its callee is: validation, copies instead of shared objects, context,
 * deadline, cancellation and telemetry are the same for all.
 */
export class CallPipeline implements CallOwner {
	/** Decides the calls that are served here, also those within this process. */
	readonly mesh: Mesh | undefined;
	readonly limits: Limits;
	readonly admission: CallAdmission | undefined;
	readonly #host: Host;
	readonly #telemetry: Telemetry;
	readonly #deadlines: Deadlines;
	readonly #supervised: SupervisedCalls;
	readonly #sharded: readonly string[];
	readonly #operations = new Map<string, Registered>();
	#remote: ((operation: Operation) => LocalOperation) | undefined;
	#inFlight = 0;
	#streams = 0;
	/** Streaming results with readers outside the fleet, which may never end by themselves. */
	readonly #openOutside = new InFlight<StreamingResult>();
	#closing: Promise<void> | undefined;
	#idle: (() => void) | undefined;

	constructor({ host, telemetry, limits, mesh, admission, sharded = [] }: CallPipelineParts) {
		this.#sharded = sharded;
		this.limits = limits;
		this.mesh = mesh;
		this.admission = admission;
		this.#host = host;
		this.#telemetry = telemetry;
		this.#deadlines = new Deadlines(host.clock);
		this.#supervised = new SupervisedCalls(host.clock, this.#deadlines, limits);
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
		const { operation } = local;
		const isRouted = !isRemote && this.#sharded.includes(operation.service);
		const remote = isRouted ? this.#remote?.(operation) : undefined;
		const routed = remote && this.#registered(remote, true);
		const registered = { ...this.#registered(local, isRemote), routed };
		this.#operations.set(operation.address, registered);
		return registered;
	}

	#registered(local: LocalOperation, isRemote: boolean): Registered {
		const { operation, run, isForwarding } = local;
		const activities = new CallActivities(this.#telemetry, operation, isRemote);
		const runSupervised: Registered['runSupervised'] =
			isRemote || isForwarding ? run : (input, call) => this.#supervised.run(run, input, call);
		return { ...local, activities, isRemote, runSupervised };
	}

	#targetOf(
		operation: Operation,
		parent: Context | undefined,
		options: InvokeOptions | undefined,
	): Registered | undefined {
		const known = this.#operations.get(operation.address);
		if (known?.routed !== undefined && !isOnItsShard(operation, parent, options))
			return known.routed;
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
		const target = this.#targetOf(operation, parent, options);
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
		const target = this.#targetOf(operation, parent, options);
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
		const misplaced = placeError(operation, parent);
		if (misplaced !== undefined) return misplaced;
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
			isShardWide:
				principal?.tenant === undefined &&
				(options?.remote?.isOfThisShard === true ||
					(parent?.isShardWide === true && peer === operation.service)),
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
			readsWhile: options?.readsWhile,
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
		activity.ended(call.trace, startMs, error.code, logFieldsOf(error), logLevelOf(error));
		this.reportBug(call, error);
	}

	/** Reports a failure to the host, if it is a bug. */
	reportBug({ operation }: CallContext, error: DeclaredError | FlotillaError): void {
		if (this.#host.onHandlerError === undefined) return;
		const bug = bugIn(error, this.#operations.get(operation.address)?.isRemote === true);
		if (bug !== undefined) this.#host.onHandlerError(operation.address, bug);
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

/** Whether a call of a sharded service was routed here, or comes from that service's own work on this shard. */
function isOnItsShard(
	{ service, version }: Operation,
	parent: Context | undefined,
	options: InvokeOptions | undefined,
): boolean {
	const remote = options?.remote;
	if (remote !== undefined) return remote.isQueued !== true || remote.isOfThisShard === true;
	if (!(parent instanceof CallContext) || parent.service !== service) return false;
	// A call without a tenant may name another one than its caller. An older version only passes its call on.
	const isForwarded = parent.operation.version !== version;
	return parent.principal?.tenant !== undefined || parent.isShardWide || isForwarded;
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
