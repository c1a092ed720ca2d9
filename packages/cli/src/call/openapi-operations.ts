import { type JsonObject, type Operation, type Parameter, readApi } from '@flotilla/api-page';
import { UsageError } from '@flotilla/server/cli';
import type { TokenSource } from 'flotilla/client';

/** An operation of an OpenAPI document, and where each field of its input goes. */
export interface DescribedOperation {
	/** `orders.place`. */
	readonly id: string;
	readonly kind: Operation['kind'];
	readonly method: string;
	/** Contains `{field}` for each field of the path. */
	readonly path: string;
	readonly pathFields: readonly string[];
	/** The names of query parameters, by field. */
	readonly queryNames: ReadonlyMap<string, string>;
	/** The names of headers, by field. */
	readonly headerNames: ReadonlyMap<string, string>;
	/** The headers of every request, such as the version of the API. */
	readonly constantHeaders: Readonly<Record<string, string>>;
	readonly hasBody: boolean;
	/** The field that is the whole body. */
	readonly bodyField: string | undefined;
	readonly takesIdempotencyKey: boolean;
	readonly tokenSource: TokenSource;
}

/**
 * Returns the operations of the gateway at a URL.
 *
 * @throws {UsageError} The document is not one of a gateway.
 */
export function operationsOf(document: unknown, url: string): readonly DescribedOperation[] {
	try {
		const { tags, tokenSource } = readApi(document as JsonObject);
		return tags.flatMap(({ operations }) => operations.map((one) => describe(one, tokenSource)));
	} catch {
		throw new UsageError(
			`${url} did not return an OpenAPI document. Check that the address is that of a Flotilla gateway.`,
		);
	}
}

function describe(
	{ id, kind, method, path, parameters, body }: Operation,
	tokenSource: TokenSource,
): DescribedOperation {
	const allIn = (wanted: Parameter['place']) => parameters.filter(({ place }) => place === wanted);
	const namesOf = (some: readonly Parameter[]) =>
		new Map(some.map(({ name, field = name }) => [field, name]));
	const headers = allIn('header');
	return {
		id,
		kind,
		method,
		path,
		pathFields: allIn('path').map(({ name }) => name),
		queryNames: namesOf(allIn('query')),
		headerNames: namesOf(headers.filter(({ field }) => field !== undefined)),
		constantHeaders: Object.fromEntries(
			headers.flatMap(({ name, constant }) => (constant ? [[name, constant]] : [])),
		),
		hasBody: body !== undefined,
		bodyField: body?.field,
		takesIdempotencyKey: headers.some(({ name }) => name === 'Idempotency-Key'),
		tokenSource,
	};
}

/** @throws {UsageError} There is no such operation. The message names similar ones. */
export async function findOperation(
	id: string,
	operations: readonly DescribedOperation[],
): Promise<DescribedOperation> {
	const found = operations.find((one) => one.id === id);
	if (found !== undefined) return found;
	const ids = operations.map((one) => one.id).toSorted();
	const service = id.split('.')[0] ?? '';
	const ofService = ids.filter((one) => one.startsWith(`${service}.`));
	const services = [...new Set(ids.map((one) => one.split('.')[0]))];
	const { nearest } = await import('flotilla/internal');
	const candidate = nearest(id, ofService.length > 0 ? ofService : ids);
	const question = candidate === undefined ? '' : ` Did you mean ${candidate}?`;
	const list =
		ofService.length > 0
			? `${service} has: ${ofService.map((one) => one.slice(service.length + 1)).join(', ')}.`
			: `The services are: ${services.join(', ')}.`;
	const rule = 'An operation needs `http` in its contract to be called here.';
	throw new UsageError(`There is no operation '${id}' at the gateway.${question}\n${list} ${rule}`);
}
