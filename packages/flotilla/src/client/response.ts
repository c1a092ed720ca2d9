import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError } from '../contract/declared-error.ts';
import type { WireSchema } from '../contract/schema.ts';
import { errorOf, isDeclared, isProblem, mismatch, notFromGateway, tooLarge } from './failure.ts';

/**
 * Decodes a successful response.
 *
 * @throws {FlotillaError} `FLOTILLA_HTTP_FAILED`: the response belongs to something else, such as a
 *   login page or another server.
 */
export async function decode(operation: Operation, response: Response): Promise<unknown> {
	const { output } = operation;
	const text = await boundedText(operation, response);
	const isReplay = isReplayed(response);
	const isEmpty = text === '';
	const isFromGateway = output === undefined ? isEmpty : isOfType(response, 'application/json');
	if (!isFromGateway && !isReplay) throw notFromGateway(operation, response.status);
	if (output === undefined || (isEmpty && isReplay)) return undefined;
	return checked(operation, output, jsonOf(operation, text), 'The response', isReplay);
}

/** Whether the response was recorded for an earlier attempt, perhaps by another version of the service. */
function isReplayed({ headers }: Response): boolean {
	return headers.has('idempotency-replayed');
}

/**
 * Opens the event stream of a successful response to a streaming query.
 *
 * @throws {FlotillaError} `FLOTILLA_HTTP_FAILED`: the response is not an event stream, and would look
 *   like one without values.
 */
export function openEvents(operation: Operation, response: Response): ReadableStream<Uint8Array> {
	if (response.body !== null && isOfType(response, 'text/event-stream')) return response.body;
	response.body?.cancel().catch(() => {});
	throw notFromGateway(operation, response.status);
}

function isOfType({ headers }: Response, type: string): boolean {
	return headers.get('content-type')?.split(';', 1)[0]?.trim().toLowerCase() === type;
}

/** The largest response. Larger results should be streamed. */
const RESPONSE_BYTES_MAX = 67_108_864;

async function boundedText(operation: Operation, { body }: Response): Promise<string> {
	if (body === null) return '';
	const reader = body.getReader();
	const chunks: Uint8Array[] = [];
	let bytes = 0;
	for (let next = await reader.read(); !next.done; next = await reader.read()) {
		bytes += next.value.byteLength;
		if (bytes > RESPONSE_BYTES_MAX) {
			reader.cancel().catch(() => {});
			throw tooLarge(operation);
		}
		chunks.push(next.value);
	}
	// A decoder is several times as fast on a whole text as on a stream.
	const whole = new Uint8Array(bytes);
	for (const chunk of chunks.reverse()) {
		bytes -= chunk.length;
		whole.set(chunk, bytes);
	}
	return new TextDecoder().decode(whole);
}

/** The error for a response with another status. */
export async function decodeError(operation: Operation, response: Response): Promise<Error> {
	const text = await boundedText(operation, response);
	let problem: unknown;
	try {
		problem = JSON.parse(text);
	} catch {
		// A body that is not JSON is not a problem document.
	}
	return isProblem(problem)
		? problemError(operation, problem, isReplayed(response))
		: notFromGateway(operation, response.status);
}

/** Converts a problem document, which may contain a declared error. */
export async function problemError(
	operation: Operation,
	problem: unknown,
	isReplay = false,
): Promise<Error> {
	if (!isProblem(problem)) return mismatch(operation, 'A problem');
	const declared = isDeclared(operation, problem) && operation.errors.get(problem.code);
	if (!declared) return errorOf(operation, problem);
	const what = `The error '${problem.code}'`;
	const data = await checked(operation, declared.data, problem.data, what, isReplay);
	return new DeclaredError(operation.address, problem.code, data);
}

/** Validates received JSON and returns the schema's output form. A replay that does not match stays as it is. */
export async function checked(
	operation: Operation,
	schema: WireSchema,
	json: unknown,
	what: string,
	isReplay = false,
): Promise<unknown> {
	const result = await schema.check(json);
	if (result.issues === undefined) return result.value;
	if (isReplay) return json;
	throw mismatch(operation, what, result.issues);
}

/** @throws {FlotillaError} `FLOTILLA_OUTPUT_INVALID` */
export function jsonOf(operation: Operation, text: string): unknown {
	try {
		return JSON.parse(text);
	} catch {
		throw mismatch(operation, 'The response');
	}
}
