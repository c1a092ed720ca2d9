import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Contract, FlotillaError } from 'flotilla';
import { allowedTypes, cookieName, knownFields, type Operation } from 'flotilla/internal';
import { cookieValue } from './cookies.ts';
import { type CrossOrigin, rejectForged } from './cross-origin.ts';
import type { Route } from './routes.ts';

/**
 * Moves the field that an operation names as its `cookie` between its input or output and a cookie (RFC 6265). Scripts
 * cannot read the cookie, and browsers send it only with requests of pages of the same site.
 */
export class OperationCookie {
	readonly #field: string;
	readonly #name: string;
	readonly #address: string;
	readonly #crossOrigin: CrossOrigin | undefined;

	private constructor(field: string, { operation }: Route, crossOrigin: CrossOrigin | undefined) {
		this.#field = field;
		this.#name = cookieName(operation, field);
		this.#address = operation.address;
		this.#crossOrigin = crossOrigin;
	}

	/**
	 * Returns `undefined` for an operation without a cookie.
	 *
	 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: the operation cannot have this cookie.
	 */
	static of(route: Route, crossOrigin: CrossOrigin | undefined): OperationCookie | undefined {
		const { operation, http } = route;
		const { cookieField } = http;
		if (cookieField === undefined) return undefined;
		const problem = problemOf(operation, cookieField);
		if (problem === undefined) return new OperationCookie(cookieField, route, crossOrigin);
		const message = `${operation.address} is invalid: ${problem}.`;
		throw new FlotillaError('FLOTILLA_CONTRACT_INVALID', message);
	}

	/**
	 * Rejects requests that a page of another origin made a browser send: they would use the session of its user, or
	 * begin one for an attacker.
	 *
	 * @throws {FlotillaError} `FLOTILLA_ORIGIN_NOT_ALLOWED`
	 */
	rejectForged(request: IncomingMessage): void {
		rejectForged(request, this.#address, this.#crossOrigin);
	}

	/** Returns the value of the cookie. */
	read({ headers }: IncomingMessage): string | undefined {
		return cookieValue(headers.cookie, this.#name);
	}

	/** Sets the cookie to the field of the result, or deletes it. Returns the rest of the result. */
	move(result: unknown, response: ServerResponse): unknown {
		const { [this.#field]: value, ...rest } = (result ?? {}) as Readonly<Record<string, unknown>>;
		const kept = typeof value === 'string' ? value : '';
		if (!/^[\x21\x23-\x2b\x2d-\x3a\x3c-\x5b\x5d-\x7e]*$/.test(kept)) {
			throw new TypeError(`The field '${this.#field}' of ${this.#address} cannot be a cookie.`);
		}
		const end = kept === '' ? '; Max-Age=0' : '';
		response.appendHeader(
			'set-cookie',
			`${this.#name}=${kept}; Path=/; Secure; HttpOnly; SameSite=Strict${end}`,
		);
		return result === undefined ? undefined : rest;
	}
}

/** The names of the cookies that operations set. */
export function cookieNames(contracts: readonly Contract[]): ReadonlySet<string> {
	const names = contracts
		.flatMap(({ operations }) => [...operations.values()])
		.flatMap((operation) => {
			const field = operation.http?.cookieField;
			return field === undefined ? [] : cookieName(operation, field);
		});
	return new Set(names);
}

function problemOf({ idempotent, input, output }: Operation, name: string): string | undefined {
	if (!idempotent) return 'only a command with `idempotent` can have a `cookie`';
	const fields = [input?.json, output?.json].flatMap((json) => {
		const field = json && knownFields(json).get(name);
		return field === undefined ? [] : { ...field, types: allowedTypes(field.schemas, json ?? {}) };
	});
	const fits = fields.every(
		({ required, types }) => !required && types?.size === 1 && types.has('string'),
	);
	if (fields.length > 0 && fits) return undefined;
	return `its cookie '${name}' must be an optional string in its input or output`;
}
