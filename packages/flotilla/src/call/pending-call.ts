import { runInContext } from '../context/current.ts';
import { type DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import type { Checked, WireSchema } from '../contract/schema.ts';
import { checkWhole } from '../contract/union-values.ts';
import { storedForm, wireForm } from '../contract/wire-form.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import type { Limits } from '../limits.ts';
import type { Activity } from '../telemetry/telemetry.ts';
import type { CallAdmission } from './admission/call-admission.ts';
import type { CallContext, InvokeOptions } from './call-context.ts';
import {
	cancelledError,
	deadlineError,
	drainTimeoutError,
	effectWhileRunning,
} from './cancellation-errors.ts';
import type { Deadlines, Expiring } from './deadlines.ts';
import { effectSoFar, explainKeyReuse, failureOf, invalid } from './failure.ts';
import { ifRecorded, mayBeRetry } from './invalid-retry.ts';
import type { Registered } from './local-operation.ts';

/** The pipeline, as its calls see it. */
export interface CallOwner {
	readonly limits: Limits;
	readonly deadlines: Deadlines;
	readonly admission: CallAdmission | undefined;
	finished(opened: OpenedCall, startMs: number, error: unknown): void;
	reportBug(call: CallContext, error: DeclaredError | FlotillaError): void;
}

/**
 * Objects that live as long as a call are instances of classes. If a burst makes most objects of one literal survive a collection,
 * V8 allocates them in the old generation from then on, where each keeps its finished call alive (pretenuring).
 */
export class OpenedCall {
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
export class PendingCall implements Expiring {
	readonly deadlineMs: number;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	readonly #pipeline: CallOwner;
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
		pipeline: CallOwner,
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
