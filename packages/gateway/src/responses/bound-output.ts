import { FlotillaError } from 'flotilla';
import { responseBodyOf } from 'flotilla/internal';
import type { ResponseHeaders } from '../request-context.ts';
import type { Route } from '../routes.ts';

/** An output, divided among the parts of a response. */
interface BoundResponse {
	readonly status: number;
	readonly headers: ResponseHeaders;
	/** The values of `Set-Cookie`, which cannot share a line. */
	readonly cookies: readonly string[];
	/** `undefined` for an empty body. */
	readonly body: unknown;
}

/** Moves the fields of an output to where `responseHeaders` and `responseBody` say. */
export class BoundOutput {
	readonly #route: Route;
	readonly #hasBody: boolean;
	readonly #headerNames: readonly string[];

	private constructor(route: Route) {
		this.#route = route;
		this.#headerNames = [...route.http.responseHeaderNames.values()].map((name) =>
			name.toLowerCase(),
		);
		this.#hasBody = responseBodyOf(route.operation, route.http) !== undefined;
	}

	/** Returns `undefined` for an operation whose output is its body. */
	static of(route: Route): BoundOutput | undefined {
		const { responseHeaderNames, responseBodyField } = route.http;
		const isBound = responseHeaderNames.size > 0 || responseBodyField !== undefined;
		return isBound ? new BoundOutput(route) : undefined;
	}

	/** Whether a field is bound to this header, whose name is in lower case. */
	sets(header: string): boolean {
		return this.#headerNames.includes(header);
	}

	/**
	 * @param isContractForm Whether the body keeps all fields, except cookies: those may be secret from scripts.
	 * @throws {FlotillaError} `FLOTILLA_HANDLER_FAILED`: a header cannot contain its value.
	 */
	divide(output: unknown, isContractForm: boolean): BoundResponse {
		const { status, responseHeaderNames, responseBodyField } = this.#route.http;
		const rest: Record<string, unknown> = { ...(output as object) };
		const headers: ResponseHeaders = {};
		let cookies: readonly string[] = [];
		for (const [field, given] of responseHeaderNames) {
			const name = given.toLowerCase();
			const texts = this.#textsOf(field, rest[field], name);
			if (name === 'set-cookie') cookies = texts;
			else if (texts.length > 0) headers[name] = texts.join(', ');
			if (name === 'set-cookie' || !isContractForm) delete rest[field];
		}
		if (isContractForm) return { status: 200, headers, cookies, body: rest };
		const body = responseBodyField === undefined ? rest : rest[responseBodyField];
		return { status, headers, cookies, body: this.#hasBody ? body : undefined };
	}

	#textsOf(field: string, value: unknown, name: string): readonly string[] {
		const given = [value ?? []].flat().map(String);
		const texts = name === 'location' ? given.map(asciiUrl) : given;
		if (texts.every((text) => /^[\t -~]*$/.test(text))) return texts;
		const { address, kind } = this.#route.operation;
		const message = `The field '${field}' of the output of ${address} has characters that the header '${name}' cannot contain.`;
		throw new FlotillaError('FLOTILLA_HANDLER_FAILED', message, {
			effect: kind === 'command' ? 'done' : 'none',
		});
	}
}

function asciiUrl(url: string): string {
	return url.toWellFormed().replaceAll(/[^!-~]+/g, encodeURIComponent);
}
