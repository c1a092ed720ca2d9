import { UsageError } from '@flotilla/server/cli';
import { contractMediaType, routeTagOf, tokenHeader } from 'flotilla/internal/commands';
import type { DescribedOperation } from './openapi-operations.ts';

/** The arguments for `fetch`. */
export interface CallRequest {
	readonly url: string;
	readonly method: string;
	readonly headers: Readonly<Record<string, string>>;
	readonly body?: string;
}

export interface CallOptions {
	/** The address of the gateway, without a slash at the end. */
	readonly url: string;
	readonly token: string | undefined;
	readonly idempotencyKey: string | undefined;
	readonly organization?: string | undefined;
}

/**
 * Puts the fields of an input into the path, the query, the headers and the body of a request. The app validates
 * the values.
 *
 * @throws {UsageError} The operation has no such field, or the input lacks a field of the path.
 */
export function requestOf(
	operation: DescribedOperation,
	input: Readonly<Record<string, unknown>>,
	{ url, token, idempotencyKey, organization }: CallOptions,
): CallRequest {
	const { id, method, pathFields, queryNames, headerNames, hasBody, bodyField } = operation;
	const known = [
		...pathFields,
		...queryNames.keys(),
		...headerNames.keys(),
		bodyField ?? [],
	].flat();
	const others = Object.keys(input).filter((name) => !known.includes(name));
	if (others.length > 0 && (!hasBody || bodyField !== undefined)) {
		const hint = known.length === 0 ? 'It takes nothing.' : `It takes: ${known.join(', ')}.`;
		throw new UsageError(`${id} does not take '${others.join("', '")}'. ${hint}`);
	}
	if (idempotencyKey !== undefined && !operation.takesIdempotencyKey) {
		throw new UsageError(
			`${id} takes no idempotency key, because it is safe to repeat. Leave out --idempotency-key.`,
		);
	}
	const query = queryOf(operation, input);
	const body =
		bodyField === undefined
			? Object.fromEntries(others.map((name) => [name, input[name]]))
			: input[bodyField];
	return {
		url: `${url}${pathOf(operation, input)}${query === '' ? '' : `?${query}`}`,
		method,
		headers: {
			accept: `${contractMediaType}${pathFields.length > 0 ? routeTagOf(operation.path) : ''}, application/json, text/event-stream, application/problem+json`,
			...(hasBody && { 'content-type': 'application/json' }),
			...(token !== undefined && Object.fromEntries([tokenHeader(operation.tokenSource, token)])),
			...(organization !== undefined && {
				'flotilla-organization': encodeURIComponent(organization),
			}),
			...headersOf(operation, input),
			...(idempotencyKey !== undefined && { 'idempotency-key': idempotencyKey }),
		},
		...(hasBody && { body: JSON.stringify(body) }),
	};
}

function headersOf(
	{ id, headerNames, constantHeaders }: DescribedOperation,
	input: Readonly<Record<string, unknown>>,
): Readonly<Record<string, string>> {
	const headers = { ...constantHeaders };
	for (const [name, header] of headerNames) {
		if (!Object.hasOwn(input, name)) continue;
		const value = input[name];
		const texts = [value].flat().map((one) => textOf(id, name, one));
		const changing = Array.isArray(value) ? /[^ -~]|^ | $|,/ : /[^ -~]|^ | $/;
		if (texts.some((text) => changing.test(text))) {
			throw new UsageError(
				`'${name}' of ${id} is the header ${header}, which cannot contain this value.`,
			);
		}
		const isVersion = header === 'If-Match' && /^\d+$/.test(texts.join());
		headers[header.toLowerCase()] = isVersion ? `"${value}"` : texts.join();
	}
	return headers;
}

function pathOf(
	{ id, path }: DescribedOperation,
	input: Readonly<Record<string, unknown>>,
): string {
	return path.replaceAll(/\{([^}]+)\}/g, (_, name: string) => {
		if (!Object.hasOwn(input, name)) throw new UsageError(`The input of ${id} lacks '${name}'.`);
		const text = textOf(id, name, input[name]);
		// URLs resolve dots, so the request would reach another operation.
		if (text === '' || text === '.' || text === '..') {
			throw new UsageError(`'${name}' of ${id} is part of the path, so it cannot be '${text}'.`);
		}
		return encodeURIComponent(text);
	});
}

function queryOf(
	{ id, queryNames }: DescribedOperation,
	input: Readonly<Record<string, unknown>>,
): string {
	const query = new URLSearchParams();
	for (const [name, parameter] of queryNames) {
		if (!Object.hasOwn(input, name)) continue;
		const value = input[name];
		if (Array.isArray(value) && value.length === 0) {
			throw new UsageError(`A query cannot carry an empty list: leave out '${name}'.`);
		}
		for (const one of Array.isArray(value) ? value : [value]) {
			query.append(parameter, textOf(id, name, one));
		}
	}
	return query.toString();
}

function textOf(id: string, name: string, value: unknown): string {
	// The app would get the text 'null'.
	if (typeof value !== 'object') return String(value);
	throw new UsageError(
		`'${name}' of ${id} is part of the URL or a header, so it must be a string, a number or a boolean.`,
	);
}
