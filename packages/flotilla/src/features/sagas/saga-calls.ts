import { CallContext } from '../../call/call-context.ts';
import { digestOf } from '../../call/input-digest.ts';
import type { Logger } from '../../call/logger.ts';
import { madeKeys } from '../../call/made-keys.ts';
import { upcastError, upcastInput } from '../../call/sent-input.ts';
import { Cancellation } from '../../context/cancellation.ts';
import { runInContext } from '../../context/current.ts';
import { readOrigin } from '../../context/origin.ts';
import { TraceContext } from '../../context/trace-context.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../../contract/declared-error.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import type { AnyHandler } from '../../service/service.ts';
import type { SpanRing } from '../../telemetry/spans.ts';
import { recordOfError, recordOfResult } from '../../work/command-record.ts';
import { compensated, resultDeferred } from '../../work/deferred-results.ts';
import { commandKey } from '../../work/idempotency-key.ts';
import type { IdempotencyRecord, RecordKey } from '../../work/idempotency-store.ts';
import type { Rejection } from './saga.ts';
import type { BegunSaga } from './saga-store.ts';
import { stepShape } from './step-span.ts';
import { partNameOf } from './stored-names.ts';

/** A command of this version of the service. */
export interface SagaCommand {
	readonly operation: Operation;
	readonly handler: AnyHandler;
}

/**
 * The calls of one saga, which belong to no caller: its handler runs again for each attempt, for the principal of
 * then. A part of a step is a separate call, so the commands that it calls get the same idempotency keys in each
 * attempt.
 */
export class SagaCalls {
	/** The call of the handler. */
	readonly call: CallContext;
	readonly #saga: BegunSaga;
	readonly #command: SagaCommand;
	readonly #host: Host;
	readonly #logger: Logger;
	readonly #spans: SpanRing;
	readonly #partCalls = new Map<string, CallContext>();
	#digest: string | undefined;

	constructor(
		saga: BegunSaga,
		command: SagaCommand,
		{ host, log, spans }: { readonly host: Host; readonly log: Logger; readonly spans: SpanRing },
	) {
		this.#saga = saga;
		this.#command = command;
		this.#host = host;
		this.#logger = log;
		this.#spans = spans;
		this.call = this.#callWith(saga.input === '' ? undefined : JSON.parse(saga.input));
	}

	/** Calls the handler. */
	async run(): Promise<unknown> {
		const { operation } = this.#command;
		const current = upcastInput(operation, this.call.sent);
		if ('problem' in current) throw upcastError(operation, current);
		const checked = await operation.input?.check(current.value);
		if (checked?.issues !== undefined) {
			const message = `The input of ${this.#saga.operation} no longer matches its contract`;
			throw new TypeError(`${message}: ${JSON.stringify(checked.issues[0])}`);
		}
		return runInContext(
			this.call,
			this.#command.handler,
			checked?.value as never,
			this.call as never,
		);
	}

	/** Runs a part of a step. */
	readonly within = <T>(part: string, work: () => T): T =>
		this.inPart(part, (call) => runInContext(call, work, undefined, undefined));

	/** Gives a part of a step its call, and records a span for it: the parent of its calls and its transaction. */
	inPart<T>(part: string, work: (call: CallContext) => T): T {
		const call = this.#callWith([this.#saga.id, part]);
		this.#partCalls.set(part, call);
		const { clock } = this.#host;
		const startMs = clock.monotonicMs();
		const ended = (failure?: { readonly error: unknown }): void => {
			if (call.command !== undefined) call.command.hasResponded = true;
			if (failure !== undefined && !isDeclaredError(failure.error)) {
				this.#host.onHandlerError?.(
					`${this.#saga.operation} in step '${partNameOf(part)}'`,
					failure.error,
				);
			}
			const endMs = clock.monotonicMs();
			this.#spans.add(
				stepShape({ saga: this.#saga.id, service: call.service, part }, failure),
				call.trace,
				endMs,
				endMs - startMs,
			);
		};
		try {
			const result = work(call);
			// Only a real promise: the `then` of another object may start its work again.
			if (result instanceof Promise)
				result.then(
					() => ended(),
					(error) => ended({ error }),
				);
			else ended();
			return result;
		} catch (error) {
			ended({ error });
			throw error;
		}
	}

	/** Whether a part that has failed changed nothing in the services that it called. */
	readonly hadNoEffect = (part: string, error: unknown): boolean => {
		const { externalEffects = 0 } = this.#partCalls.get(part)?.command ?? {};
		return externalEffects === 0 && (!isFlotillaError(error) || error.effect === 'none');
	};

	/** The key of the record that holds the result of the command. */
	get recordKey(): RecordKey {
		return commandKey(this.call, this.#inputDigest, this.#host.crypto);
	}

	/** @throws {FlotillaError} The result does not match the contract. */
	result(result: unknown): Promise<IdempotencyRecord> {
		return recordOfResult(this.call, this.#inputDigest, result);
	}

	/** @throws {FlotillaError} The data of the error does not match the contract. */
	rejection(rejection: Rejection): IdempotencyRecord {
		const inputDigest = this.#inputDigest;
		// A job has succeeded when its saga has begun. Repeated after a crash, it must not fail.
		if (this.#saga.idempotencyKey.startsWith(madeKeys.job)) {
			return { inputDigest, outcome: resultDeferred, value: undefined };
		}
		if ('reason' in rejection)
			return { inputDigest, outcome: compensated, value: rejection.reason };
		const { code, data } = rejection;
		return recordOfError(
			this.call,
			inputDigest,
			new DeclaredError(this.#saga.operation, code, data),
		);
	}

	get #inputDigest(): string {
		this.#digest ??= digestOf(this.call.sent.input, this.#saga.idempotencyKey, this.#host.crypto);
		return this.#digest;
	}

	#callWith(input: unknown): CallContext {
		const { context, depth, idempotencyKey, schemaVersion } = this.#saga;
		const { trace = TraceContext.root(this.#host.random), principal } = readOrigin(context);
		return new CallContext({
			operation: this.#command.operation,
			trace: trace.child(this.#host.random),
			deadlineMs: Number.POSITIVE_INFINITY,
			parent: undefined,
			peer: undefined,
			inner: undefined,
			branch: undefined,
			principal,
			priority: 'normal',
			depth,
			input,
			idempotencyKey,
			isExternal: false,
			onlyRecorded: false,
			sent: { input, schemaVersion },
			saga: `${this.#command.operation.service}/${this.#saga.id}`,
			cancellation: new Cancellation(),
			host: this.#host,
			logger: this.#logger,
		});
	}
}
