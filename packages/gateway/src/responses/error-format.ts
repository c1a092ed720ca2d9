import type { RequestHead } from '@flotilla/http';
import type { Schema } from 'flotilla';
import {
	contractMediaType,
	isAppHeader,
	type JsonSchema,
	type Operation,
	wireSchema,
} from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import type { Problem } from '../problem.ts';
import { throwInvalidOptions } from '../rejections.ts';

/** The form of errors, for an API whose clients do not expect problem details. */
export interface ErrorFormat {
	/**
	 * Formats every error of the gateway's own: declared errors, validation, authentication, unknown routes, overload. It must
	 * be synchronous. If it returns `undefined`, throws or returns something invalid, the client gets the problem.
	 *
	 * A contract with `declaredErrors: 'data'` keeps the form of those. The typed client, GraphQL results and gRPC keep their own forms, so it hides no secret.
	 */
	readonly format: (problem: Problem, request: FailedRequest) => FormattedError | undefined;
	/** Describes the bodies in OpenAPI. Default: any JSON. */
	readonly schema?: Schema;
}

/** The request whose error is formatted. Its members are empty for bytes that are no HTTP request. */
export interface FailedRequest {
	readonly method: string;
	/** Without the query. */
	readonly path: string;
	/** By names in lower case. */
	readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
	/** `orders@1/place`; `undefined` if the request is for no operation. */
	readonly operation: string | undefined;
}

/** The response for an error. */
export interface FormattedError {
	/** 400 to 599. Default: that of the problem. */
	readonly status?: number;
	/** Further headers, with values in ASCII. `content-type` is `application/json` by default. */
	readonly headers?: Readonly<Record<string, string>>;
	/** Sent as JSON. A string is sent as it is if `headers` has a `content-type`. `undefined` for an empty body. */
	readonly body: unknown;
}

/** An error as it is sent. The names of its headers are in lower case. */
interface ErrorResponse {
	readonly status: number;
	readonly headers: Readonly<Record<string, string>>;
	readonly body: string;
}

const problemType = { 'content-type': 'application/problem+json' };

/** Whether a client asks for the outputs and errors of the contract, whatever form others get. */
export function wantsContractForm({ headers }: RequestHead): boolean {
	return headers.accept?.includes(contractMediaType) === true;
}

/** Turns problems into responses. */
export class ErrorFormatter {
	readonly given: ErrorFormat | undefined;
	readonly #telemetry: Fleet['telemetry'];

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
	constructor(given: ErrorFormat | undefined, telemetry: Fleet['telemetry']) {
		if (given !== undefined && typeof given.format !== 'function') {
			throwInvalidOptions('errors must be an object with the function `format`');
		}
		this.given = given;
		this.#telemetry = telemetry;
	}

	/** Never throws. */
	responseOf(problem: Problem, request?: RequestHead, operation?: Operation): ErrorResponse {
		const plain = { status: problem.status, headers: problemType, body: JSON.stringify(problem) };
		if (request && wantsContractForm(request)) return plain;
		if (operation?.http?.shape.declaredErrors === 'data' && operation.errors.has(problem.code)) {
			return checked({ body: problem.data }, plain.status);
		}
		if (this.given === undefined) return plain;
		const { method = '', url = '', headers = {} } = request ?? {};
		try {
			const failed = {
				method,
				path: url.split('?', 1)[0] ?? '',
				headers,
				operation: operation?.address,
			};
			const formatted = this.given.format(problem, failed);
			return formatted === undefined ? plain : checked(formatted, plain.status);
		} catch (error) {
			const fields = { request_id: problem.requestId, outcome: problem.code, error: String(error) };
			this.#telemetry.log(
				'error',
				'errors.format has failed, so the client got a problem document',
				fields,
			);
			return plain;
		}
	}
}

function checked(formatted: FormattedError, defaultStatus: number): ErrorResponse {
	if (!Object.hasOwn(formatted, 'body')) {
		// A rejection of an async function would end the process.
		Promise.resolve(formatted).catch(() => {});
		throw new TypeError('It must return { status?, headers?, body }, and no promise.');
	}
	const { status = defaultStatus, body } = formatted;
	if (!(Number.isInteger(status) && status >= 400 && status <= 599)) {
		throw new TypeError(`The status is ${status}, but must be 400 to 599.`);
	}
	const headers: Record<string, string> = {};
	for (const [given, value] of Object.entries(formatted.headers ?? {})) {
		const name = given.toLowerCase();
		const isValid = (name === 'content-type' || isAppHeader(name)) && /^[ -~]*$/.test(value);
		if (!isValid)
			throw new TypeError(`The header '${given}' is reserved, or its value is not ASCII.`);
		headers[name] = String(value);
	}
	const isText = typeof body === 'string' && headers['content-type'] !== undefined;
	if (body !== undefined) headers['content-type'] ??= 'application/json';
	return { status, headers, body: isText ? body : (JSON.stringify(body) ?? '') };
}

/** The option `errorSchema` of `openApiDocument`, for a gateway with this option `errors`. */
export function errorSchemaOf(errors: ErrorFormat | undefined): JsonSchema | undefined {
	return errors && (errors.schema === undefined ? {} : wireSchema(errors.schema).json);
}
