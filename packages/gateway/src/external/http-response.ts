import { isUtf8 } from 'node:buffer';
import { retryAfterMsOf } from '@flotilla/http';
import { DeclaredError } from 'flotilla';
import {
	type HttpOperation,
	type Operation,
	parseForeignJson,
	responseBodyOf,
} from 'flotilla/internal';
import { TextField } from '../text-fields.ts';
import { externalError, tooLargeResponse, unreadableResponse } from './failures.ts';

type Head = Pick<Response, 'status' | 'headers'>;

/** Reads a whole body. The limit applies after decompression. */
export async function bytesOf(
	operation: Operation,
	{ body }: Response,
	bytesMax: number,
): Promise<Buffer> {
	const chunks: Uint8Array[] = [];
	let bytes = 0;
	for await (const chunk of body ?? []) {
		bytes += chunk.length;
		if (bytes > bytesMax) throw tooLargeResponse(operation, bytesMax);
		chunks.push(chunk);
	}
	return Buffer.concat(chunks);
}

/** Passes on the chunks of a stream, and fails at the first that is not UTF-8. */
export function onlyUtf8(operation: Operation): TransformStream<Uint8Array, Uint8Array> {
	const decoder = new TextDecoder('utf-8', { fatal: true });
	return new TransformStream({
		transform(chunk, controller) {
			try {
				decoder.decode(chunk, { stream: true });
			} catch {
				throw unreadableResponse(operation, 'is not UTF-8');
			}
			controller.enqueue(chunk);
		},
	});
}

export function jsonOf(operation: Operation, text: string): unknown {
	try {
		return exactJsonOf(text);
	} catch {
		throw unreadableResponse(operation, 'is not JSON');
	}
}

/** An integer that a number would round stays a string of its digits. A schema for numbers then rejects it. */
function exactJsonOf(text: string): unknown {
	return parseForeignJson(text, (numeral) => numeral);
}

/** Assembles the output from the body and the bound headers. An empty body is `null`. */
export function outputOf(operation: Operation, { headers }: Head, bytes: Buffer): unknown {
	const http = operation.http as HttpOperation;
	const { responseBodyField, responseHeaderNames } = http;
	const hasBody = responseBodyOf(operation, http) !== undefined;
	if (hasBody && !isUtf8(bytes)) throw unreadableResponse(operation, 'is not UTF-8');
	const text = hasBody ? new TextDecoder().decode(bytes) : '';
	const body = text === '' ? null : jsonOf(operation, text);
	if (responseBodyField === undefined && responseHeaderNames.size === 0) return body;
	const output: Record<string, unknown> =
		responseBodyField === undefined ? { ...(body as object) } : { [responseBodyField]: body };
	for (const [field, name] of responseHeaderNames) {
		const value = headers.get(name);
		if (value === null) continue;
		const reader = new TextField({ ...operation, input: operation.output }, field);
		try {
			output[field] =
				reader.isList && /^set-cookie$/i.test(name)
					? headers.getSetCookie()
					: reader.fromHeader(value);
		} catch {
			throw unreadableResponse(operation, `has an integer beyond 53 bits in the header ${name}`);
		}
	}
	return output;
}

/** The declared error that a response stands for, or else an error of the platform. */
export async function errorOf(
	operation: Operation,
	{ status, headers }: Head,
	bytes: Buffer,
): Promise<Error> {
	const body = new TextDecoder().decode(bytes);
	const retryAfterMs = retryAfterMsOf(headers.get('retry-after'));
	const declared = await declaredErrorOf(operation, status, isUtf8(bytes) ? body : '');
	// Some APIs report a rate limit as 403.
	const isBusy = status === 408 || status === 429 || (status === 403 && retryAfterMs !== undefined);
	if (declared !== undefined && !(isBusy && status === 403)) return declared;
	const kind = isBusy ? 'busy' : status >= 500 && status !== 501 ? 'failed' : 'rejected';
	return externalError(operation, { kind, status, body, retryAfterMs, isUncertain: status < 400 });
}

async function declaredErrorOf(
	{ address, errors }: Operation,
	status: number,
	body: string,
): Promise<DeclaredError | undefined> {
	const json = (await Promise.try(exactJsonOf, body).catch(() => ({}))) as Readonly<
		Record<string, unknown>
	>;
	const isProblem = typeof json?.type === 'string' && json.type.startsWith('urn:flotilla:error:');
	const data: unknown = isProblem ? json.data : json;
	for (const error of errors.values()) {
		if (isProblem ? error.code !== json.code : error.status !== status) continue;
		if ((await error.data.check(data)).issues === undefined)
			return new DeclaredError(address, error.code, data);
	}
	return undefined;
}
