import type { Operation } from '../contract/compile-operations.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { definitionOf } from '../contract/definition-of.ts';
import { wireForm } from '../contract/wire-form.ts';
import { withCauses } from '../errors/error-text.ts';
import { type Effect, FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import { bareMessage } from '../transport/error-body.ts';
import type { CallContext } from './call-context.ts';
import {
	type ExternalApi,
	type ExternalClient,
	type ExternalRequest,
	isSafeToRepeat,
} from './external-api.ts';
import { invalid } from './failure.ts';
import { callLimits } from './limits.ts';
import type { LocalOperation } from './local-operation.ts';
import type { Logger } from './logger.ts';
import { ExternalCaller } from './resilient-callers.ts';

interface ExternalParts {
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly limits: Limits;
	readonly log: Logger;
	/** Runs `send` at most once for the idempotency key of the call. */
	readonly sendOnce: (call: CallContext, send: () => Promise<unknown>) => Promise<unknown>;
}

/** Errors after which no byte of a request can have left. */
const notConnected = /^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/;

/**
 * Calls an external API from the process of its caller. A hop through another process would bring the retries of the fleet, which
 * assume that every command is deduplicated.
 */
export class ExternalCalls {
	readonly caller: ExternalCaller;
	readonly #api: ExternalApi;
	readonly #client: ExternalClient;
	readonly #parts: ExternalParts;

	constructor(api: ExternalApi, client: ExternalClient, parts: ExternalParts) {
		this.#api = api;
		this.#client = client;
		this.#parts = parts;
		this.caller = new ExternalCaller(api.contract.name, api.resilience, parts);
	}

	get operations(): readonly LocalOperation[] {
		return [...this.#api.contract.operations.values()].map((operation) => ({
			operation,
			logger: this.#parts.log,
			run: (input: unknown, call: CallContext) =>
				operation.streaming ? this.#stream(input, call) : this.#send(input, call),
		}));
	}

	async #send(input: unknown, call: CallContext): Promise<unknown> {
		const { operation } = call;
		if (call.branch !== undefined) {
			const message = `${operation.address} was not called: an external API cannot take part in \`atomic\`.`;
			throw new FlotillaError('FLOTILLA_ATOMIC_CALL', message, {
				details: { operation: operation.address },
			});
		}
		const send = (): Promise<unknown> => this.#attempts(input, call);
		return isSafeToRepeat(this.#api.contract, operation) || call.hasNewKey
			? send()
			: this.#parts.sendOnce(call, send);
	}

	async #attempts(input: unknown, call: CallContext): Promise<unknown> {
		const { operation, command } = call;
		const request = this.#requestOf(input, call);
		const policy = this.#policyOf(call);
		/** The attempts that are in flight, or may have taken effect. */
		let uncertain = 0;
		const attempt = async (signal: AbortSignal): Promise<unknown> => {
			uncertain++;
			command?.adopt('unknown');
			try {
				const timeoutMs = Math.min(call.remainingMs, policy.attemptTimeoutMs);
				return await this.#client.send({ ...request, timeoutMs, signal });
			} catch (thrown) {
				const error = attemptError(operation, thrown);
				if (error.effect === 'none' && --uncertain === 0) command?.adopt('none');
				throw error;
			}
		};
		try {
			const result = await this.caller.run(attempt, policy);
			command?.adopt('done');
			if (!policy.isSafe) await checkOutput(operation, result);
			return result;
		} catch (error) {
			throw finalError(operation, error, {
				effect: command?.effect ?? 'none',
				isSafe: policy.isSafe,
			});
		}
	}

	/** A stream is never retried: a `.proto` file does not say whether it has effects. */
	async *#stream(input: unknown, call: CallContext): AsyncIterable<unknown> {
		const { operation, signal, remainingMs: timeoutMs } = call;
		const request = { ...this.#requestOf(input, call), timeoutMs, signal };
		const values = this.#client.stream(request)[Symbol.asyncIterator]();
		const pull = () =>
			values.next().catch((thrown) => Promise.reject(attemptError(operation, thrown)));
		try {
			const policy = { retries: 0, attemptTimeoutMs: 2 * callLimits.quietStreamMs, isResponse };
			const { first } = await this.caller.run(() => this.#settledOrQuiet(pull()), policy);
			for (let next = await first; !next.done; next = await pull()) yield next.value;
		} catch (error) {
			const isRead = operation.http?.method === 'GET' || !isFlotillaError(error);
			throw finalError(operation, error, { effect: isRead ? 'none' : error.effect, isSafe: true });
		} finally {
			values.return?.().catch(() => {});
		}
	}

	/** A stream may be silent for hours, so it keeps its place in the bulkhead only for a moment. */
	#settledOrQuiet<T>(first: Promise<T>): Promise<{ readonly first: Promise<T> }> {
		return new Promise((resolve, reject) => {
			const timer = this.#parts.host.clock.setTimer(callLimits.quietStreamMs, () =>
				resolve({ first }),
			);
			first.finally(() => timer.cancel()).then(() => resolve({ first }), reject);
		});
	}

	#requestOf(
		checked: unknown,
		call: CallContext,
	): Pick<ExternalRequest, 'operation' | 'input' | 'headers'> {
		const { operation, traceHeaders: headers } = call;
		const input = (operation.input && wireForm(operation.input, call.input, checked)) as Readonly<
			Record<string, unknown>
		>;
		const { header, field } = definitionOf(this.#api.contract, operation).deduplicatedBy ?? {};
		return {
			operation,
			input: field === undefined ? input : { ...input, [field]: input[field] || call.commandId },
			headers:
				header === undefined ? headers : { ...headers, [header.toLowerCase()]: call.commandId },
		};
	}

	#policyOf({ operation, remainingMs }: CallContext) {
		const { contract, resilience } = this.#api;
		const { timeoutMs = this.#parts.limits.callTimeoutMs } = operation;
		const isSafe = isSafeToRepeat(contract, operation);
		// A supervised call has no deadline.
		const wholeMs =
			remainingMs === Infinity ? timeoutMs : Math.ceil(Math.max(timeoutMs, remainingMs));
		const { retries = 2, attemptTimeoutMs = wholeMs } = isSafe ? resilience : { retries: 0 };
		return { retries, attemptTimeoutMs, isResponse, isSafe };
	}
}

/** Whether an error shows nothing about the health of the server, and a retry would get it again. */
function isResponse(error: unknown): boolean {
	if (!isFlotillaError(error)) return true;
	return ![
		'FLOTILLA_EXTERNAL_FAILED',
		'FLOTILLA_DEADLINE_EXCEEDED',
		'FLOTILLA_CANCELLED',
		'FLOTILLA_UNAVAILABLE',
	].includes(error.code);
}

function attemptError({ address }: Operation, thrown: unknown): { readonly effect: Effect } {
	if (isDeclaredError(thrown) || isFlotillaError(thrown)) return thrown;
	const codes = withCauses(thrown).flatMap(
		(one) => (one as { readonly code?: string } | undefined)?.code ?? [],
	);
	const reason = codes.length === 0 ? '' : ` (${codes.at(-1)})`;
	return new FlotillaError(
		'FLOTILLA_EXTERNAL_FAILED',
		`The connection for ${address} has failed${reason}.`,
		{
			effect: codes.some((code) => notConnected.test(code)) ? 'none' : 'unknown',
			cause: thrown,
		},
	);
}

/** The pipeline would check it too, but only an error from here keeps stored work from sending the command again. */
async function checkOutput(operation: Operation, result: unknown): Promise<void> {
	const { issues } = (await operation.output?.check(result)) ?? {};
	if (issues !== undefined)
		throw invalid('FLOTILLA_OUTPUT_INVALID', operation, 'The output', issues);
}

/** The last error with the effect of all attempts. The pipeline passes it on unchanged. */
function finalError(
	{ address }: Operation,
	error: unknown,
	{ effect, isSafe }: { readonly effect: Effect; readonly isSafe: boolean },
): unknown {
	if (isDeclaredError(error) && effect !== 'none') {
		// The error may be the very result of the earlier attempt, as a conflict is.
		const message = `${address} got the error '${error.code}', after an attempt that may have taken effect.`;
		return new FlotillaError('FLOTILLA_EXTERNAL_FAILED', message, {
			details: { operation: address },
			cause: error,
		});
	}
	if (!isFlotillaError(error)) return error;
	const mustNotRepeat = !isSafe && effect !== 'none';
	const details = { ...error.details, operation: address, ...(mustNotRepeat && { mustNotRepeat }) };
	return new FlotillaError(error.code, bareMessage(error), { effect, details, cause: error.cause });
}
