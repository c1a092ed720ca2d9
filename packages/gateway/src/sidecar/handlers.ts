import { type Contract, FlotillaError, isDeclaredError, isFlotillaError } from 'flotilla';
import {
	currentContext,
	definitionOf,
	type ExternalClient,
	type ExternalRequest,
	type Operation,
	wireForm,
	withCauses,
} from 'flotilla/internal';
import type { AnyImplementation, CallContext } from 'flotilla/internal/connectors';
import { withoutEchoes } from './echoed-secrets.ts';

type Context = NonNullable<ReturnType<typeof currentContext>>;

/** The statuses by which a server or a proxy says that it cannot work now, whatever the request is. */
const BUSY: readonly unknown[] = [408, 409, 429, 502, 503, 504, 'unavailable', 'resourceExhausted'];

const UNSUCCESSFUL = ['FLOTILLA_EXTERNAL_FAILED', 'FLOTILLA_EXTERNAL_REJECTED'];

export function isBusy(status: unknown): boolean {
	return BUSY.includes(status);
}

/** Makes handlers that send each call to a server once. Their callers retry, as they do for any service. */
export function handlersOf(served: Contract, client: () => ExternalClient): AnyImplementation {
	const handlerOf = (operation: Operation) =>
		operation.streaming
			? async function* (input: unknown) {
					const request = requestOf(served, operation, input);
					try {
						yield* client().stream(request);
					} catch (error) {
						throw errorOf(served, request, error);
					}
				}
			: async (input: unknown) => {
					const request = requestOf(served, operation, input);
					const output = await client()
						.send(request)
						.catch((error) => Promise.reject(errorOf(served, request, error)));
					return operation.output === undefined ? undefined : output;
				};
	const of = (kind: Operation['kind']) =>
		Object.fromEntries(
			served.operations
				.values()
				.filter((operation) => operation.kind === kind)
				.map((operation) => [operation.name, handlerOf(operation)]),
		);
	return { queries: of('query'), commands: of('command') };
}

function requestOf(served: Contract, operation: Operation, checked: unknown): ExternalRequest {
	const call = currentContext() as CallContext;
	if (call.branch !== undefined) {
		const message = `${operation.address} was not called: an external service cannot take part in \`atomic\`.`;
		const details = { operation: operation.address };
		throw new FlotillaError('FLOTILLA_ATOMIC_CALL', message, { details });
	}
	const request = {
		operation,
		input: operation.input && wireForm(operation.input, call.input, checked),
		headers: headersOf(call, call.remainingMs),
		timeoutMs: call.remainingMs,
		signal: call.signal,
	};
	return withKey(served, request, call.commandId);
}

/** Puts the idempotency key of a command where its server expects it. */
export function withKey(served: Contract, request: ExternalRequest, key: string): ExternalRequest {
	const { header, field } = definitionOf(served, request.operation).deduplicatedBy ?? {};
	if (header !== undefined)
		return { ...request, headers: { ...request.headers, [header.toLowerCase()]: key } };
	if (field === undefined) return request;
	const input = request.input as Readonly<Record<string, unknown>>;
	return { ...request, input: { ...input, [field]: input[field] || key } };
}

/** The context of a call or a delivery, for the server. */
export function headersOf(
	{ trace, principal, peer }: Pick<Context, 'trace' | 'principal' | 'peer'>,
	timeoutMs: number,
): Readonly<Record<string, string>> {
	const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
	const tenant = principal?.tenant;
	return {
		...trace.headers,
		...(principal && {
			'flotilla-principal': JSON.stringify(principal).replaceAll(/[^ -~]/g, escaped),
		}),
		...(tenant !== undefined && { 'flotilla-tenant': encodeURIComponent(tenant) }),
		...(peer !== undefined && { 'flotilla-peer': peer }),
		...(timeoutMs < Infinity && { 'flotilla-timeout-ms': `${Math.ceil(timeoutMs)}` }),
	};
}

/** Whether an error shows that no server has accepted the connection. */
export function isRefused(error: unknown): boolean {
	return withCauses(error).some((one) =>
		/^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|E(?:HOST|NET)UNREACH|UND_ERR_CONNECT_TIMEOUT)$/.test(
			(one as { readonly code?: string } | undefined)?.code ?? '',
		),
	);
}

/** A server that is down or busy is an unavailable instance. Any other failure is a bug, as in a handler. */
function errorOf(served: Contract, { operation, input }: ExternalRequest, error: unknown): unknown {
	const { address, kind } = operation;
	if (isDeclaredError(error)) return error;
	if (isFlotillaError(error) && !UNSUCCESSFUL.includes(error.code)) return error;
	const { status, body } = isFlotillaError(error) ? error.details : { status: undefined, body: '' };
	if (status !== undefined && !isBusy(status)) {
		const text = withoutEchoes(String(body), input, [served]);
		return new Error(`The server of ${address} has responded with ${status}: ${text}`);
	}
	const reason = status === undefined ? 'cannot be reached' : `has responded with ${status}`;
	return new FlotillaError('FLOTILLA_UNAVAILABLE', `The server of ${address} ${reason}.`, {
		effect: kind === 'query' || isRefused(error) ? 'none' : 'unknown',
		cause: error,
	});
}
