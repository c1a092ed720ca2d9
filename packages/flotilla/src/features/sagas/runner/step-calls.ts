import { CallContext } from '../../../call/call-context.ts';
import type { Logger } from '../../../call/logger.ts';
import { Cancellation, unlessCancelled } from '../../../context/cancellation.ts';
import { runInContext } from '../../../context/current.ts';
import { hex } from '../../../context/hex.ts';
import { uuidV8 } from '../../../context/identifiers.ts';
import { derivedKey, lastingAddress, type WorkOrigin } from '../../../context/identity.ts';
import { readOrigin } from '../../../context/origin.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import { TraceContext } from '../../../context/trace-context.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../../../contract/declared-error.ts';
import { type Effect, FlotillaError } from '../../../errors/flotilla-error.ts';
import { compensated } from '../../../errors/recorded-errors.ts';
import type { Host } from '../../../host/host.ts';
import type { Limits } from '../../../limits.ts';
import type { StreamingStep } from '../../../service/saga.ts';
import { type ServedVersions, servedVersionsOf } from '../../../service/served-versions.ts';
import type { AnyHandler, AnyImplementation, Service } from '../../../service/service.ts';
import type { SpanRing } from '../../../telemetry/spans.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { recordOfError, recordOfResult } from '../../../work/command-record.ts';
import { currentInput } from '../model/current-input.ts';
import type { SagaResponse } from '../model/response.ts';
import type { Rejection } from '../model/saga.ts';
import { earlierNameOf, partNameOf } from '../model/step-parts.ts';
import { stepShape } from '../model/step-span.ts';
import { type BegunSaga, inputOf } from '../model/stored-saga.ts';
import { writeUndeclared } from './piece-writer.ts';

/** A command of this version of the service. */
export interface SagaCommand {
	readonly operation: Operation;
	readonly handler: AnyHandler;
	readonly versions: ServedVersions;
}

/** The commands of a service with their handlers, by lasting address. */
export function sagaCommandsOf(
	service: Service,
	{ commands = {} }: AnyImplementation,
): ReadonlyMap<string, SagaCommand> {
	const found = new Map<string, SagaCommand>();
	for (const versions of servedVersionsOf(service).values()) {
		const operation = versions.current;
		const handler = operation.kind === 'command' ? commands[operation.name] : undefined;
		if (handler !== undefined)
			found.set(lastingAddress(operation.address), { operation, handler, versions });
	}
	return found;
}

export interface SagaCallsParts {
	readonly host: Host;
	readonly log: Logger;
	readonly spans: Pick<SpanRing, 'add'>;
	/** Absent in a dry run. */
	readonly telemetry?: Telemetry;
	readonly limits: Limits;
}

/**
 * The calls of one attempt of a saga, which belong to no caller: its handler runs again for each attempt, for the principal of
 * then. A part of a step is a separate call, so the commands that it calls get the same idempotency keys in each
 * attempt.
 */
export class SagaCalls {
	/** The call of the handler. */
	readonly call: CallContext;
	readonly #saga: BegunSaga;
	readonly #command: SagaCommand;
	readonly #parts: SagaCallsParts;
	readonly #origin: ReturnType<typeof readOrigin>;
	readonly #partCalls = new Map<string, CallContext>();

	constructor(saga: BegunSaga, command: SagaCommand, parts: SagaCallsParts) {
		this.#saga = saga;
		this.#command = command;
		this.#parts = parts;
		this.#origin = readOrigin(saga.context);
		this.call = this.#callWith(inputOf(saga), saga.idempotencyKey, this.#originOfCall);
	}

	get versions(): ServedVersions {
		return this.#command.versions;
	}

	/** The calls of another run of the same handler. */
	again(): SagaCalls {
		return new SagaCalls(this.#saga, this.#command, this.#parts);
	}

	/** Calls the handler. */
	async run(): Promise<unknown> {
		const input = await currentInput(this.#saga, this.versions);
		return runInContext(this.call, this.#command.handler, input as never, this.call as never);
	}

	/** Aborts the steps in flight, and those that would follow. */
	abort(reason: FlotillaError): void {
		this.call.cancellation.cancel(reason);
		for (const { cancellation, command } of this.#partCalls.values()) {
			if (command?.hasResponded !== true) cancellation.cancel(reason);
		}
	}

	/** Runs a part of a step. It fails when its time is over, even if `work` ignores the signal. */
	readonly within = (
		part: string,
		work: (step: StreamingStep) => unknown,
		timeoutMs: number = this.#parts.limits.sagaStepTimeoutMs,
		write: StreamingStep['write'] = writeUndeclared,
	): unknown =>
		this.inPart(part, (call) => {
			const { host } = this.#parts;
			const keyOf = (): string => uuidV8(this.#digestOf(`external ${part}`));
			const step: StreamingStep = {
				write,
				get signal() {
					return call.signal;
				},
				get idempotencyKey() {
					return keyOf();
				},
			};
			const result = runInContext(call, work, step, undefined);
			if (typeof (result as PromiseLike<unknown> | undefined)?.then !== 'function') return result;
			const timer = host.clock.setTimer(timeoutMs, () =>
				call.cancellation.cancel(timedOut(part, timeoutMs)),
			);
			// A lazy promise starts its work in `then`, which must see the context of the step.
			const started = runInContext(call, () => Promise.resolve(result), undefined, undefined);
			return unlessCancelled(call.cancellation, started).finally(() => timer.cancel());
		});

	/** Gives a part of a step its call, and records a span for it: the parent of its calls and its transaction. */
	inPart<T>(part: string, work: (call: CallContext) => T): T {
		const { reason } = this.call.cancellation;
		if (reason !== undefined) throw reason;
		const call = this.#callOf(part);
		this.#partCalls.set(part, call);
		const { host, spans, telemetry } = this.#parts;
		const startMs = host.clock.monotonicMs();
		const ended = (failure?: { readonly error: unknown }): void => {
			call.command?.end(failure && effectOfFailed(call));
			if (failure !== undefined && !isDeclaredError(failure.error)) {
				host.onHandlerError?.(
					`${this.#saga.operation} in step '${partNameOf(part)}'`,
					failure.error,
				);
			}
			if (telemetry !== undefined && isDeclaredError(failure?.error)) {
				const { id, operation: name } = this.#saga;
				const fields = {
					service: call.service,
					id,
					name,
					step: partNameOf(part),
					outcome: failure.error.code,
				};
				telemetry.log('info', 'a step of a saga was rejected', fields, call.trace);
			}
			const endMs = host.clock.monotonicMs();
			spans.add(
				stepShape({ saga: this.#saga.id, service: call.service, part }, failure),
				call.trace,
				endMs,
				endMs - startMs,
			);
		};
		try {
			const result = work(call);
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

	/** See `AttemptParts`. */
	readonly effectsOf = (part: string): { hasCalled: boolean; mayHaveEffect: boolean } => {
		const call = this.#partCalls.get(part);
		return {
			hasCalled: call?.innerCommands.hasBegunAny === true,
			mayHaveEffect: (call?.command?.externalEffects ?? 0) > 0,
		};
	};

	/** @throws {FlotillaError} The result does not match the contract. */
	async result(result: unknown): Promise<SagaResponse> {
		return this.#inVersion(await recordOfResult(this.call, result));
	}

	/** @throws {FlotillaError} The data of the error does not match the contract. */
	rejection(rejection: Rejection): SagaResponse {
		if ('reason' in rejection) return { outcome: compensated, value: rejection.reason };
		const error = new DeclaredError(this.call.operation.address, rejection.code, rejection.data);
		return this.#inVersion(recordOfError(this.call, error));
	}

	#inVersion(response: SagaResponse): SagaResponse {
		const { version, responseSince: since } = this.versions;
		return { ...response, versions: { since, version } };
	}

	#callOf(part: string): CallContext {
		const { id, run, idempotencyKey } = this.#saga;
		// A journal of an earlier release keeps the keys with which its steps have called.
		if (run === 0)
			return this.#callWith([id, earlierNameOf(part)], idempotencyKey, this.#originOfCall);
		const origin = this.#held({ kind: 'step' });
		return this.#callWith(undefined, derivedKey(hex(this.#digestOf(part)), origin), origin);
	}

	get #originOfCall(): WorkOrigin {
		return this.#held(this.#saga.caller?.origin ?? { kind: 'service' });
	}

	/** The records of all that the saga calls last until it has ended. */
	#held(origin: WorkOrigin): WorkOrigin {
		const { id, hasVersionedIds } = this.#saga;
		return { ...origin, holder: `${this.#command.operation.service}/${id}`, hasVersionedIds };
	}

	#digestOf(part: string): Uint8Array {
		const { id, run, idempotencyKey } = this.#saga;
		return this.#parts.host.crypto.hmac(idempotencyKey, JSON.stringify([id, run, part]));
	}

	#callWith(input: unknown, idempotencyKey: string, origin: WorkOrigin): CallContext {
		const { depth, schemaVersion } = this.#saga;
		const { host, log } = this.#parts;
		const { trace = TraceContext.root(host.random), principal } = this.#origin;
		return new CallContext({
			operation: this.#command.operation,
			trace: trace.child(host.random),
			deadlineMs: Number.POSITIVE_INFINITY,
			parent: undefined,
			peer: undefined,
			inner: undefined,
			branch: undefined,
			principal,
			priority: 'normal',
			operatorRetries: this.#saga.operatorRetries,
			depth,
			input,
			idempotencyKey,
			isExternal: false,
			onlyRecorded: false,
			sent: { input, schemaVersion },
			origin,
			journaledAs: givenId(this.#saga.id),
			cancellation: new Cancellation(),
			host,
			logger: log,
		});
	}
}

function timedOut(part: string, timeoutMs: number): FlotillaError {
	const message = `The step '${partNameOf(part)}' did not end within ${timeoutMs} ms, and may have taken effect. If it needs longer, raise its \`timeoutMs\`.`;
	return new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', message, {
		effect: 'unknown',
		details: { isStepTimeout: true },
	});
}

/** The effect of a failed part on other services and CRDTs. One that was cancelled may still be running. */
function effectOfFailed({ cancellation, command }: CallContext): Effect {
	return cancellation.reason === undefined && command?.externalEffects === 0 ? 'none' : 'unknown';
}
