import { type JsonObject, type Operation, readApi } from '@flotilla/api-page';
import { UsageError } from '@flotilla/server/cli';

/** An operation of an OpenAPI document, and where each field of its input goes. */
export interface DescribedOperation {
	/** `orders.place`. */
	readonly id: string;
	readonly method: string;
	/** Contains `{field}` for each field of the path. */
	readonly path: string;
	readonly pathFields: readonly string[];
	readonly queryFields: readonly string[];
	readonly hasBody: boolean;
	readonly takesIdempotencyKey: boolean;
	/** The field that is sent as `If-Match`. */
	readonly matchField?: string | undefined;
}

/**
 * Returns the operations of the gateway at a URL.
 *
 * @throws {UsageError} The document is not one of a gateway.
 */
export function operationsOf(document: unknown, url: string): readonly DescribedOperation[] {
	try {
		const { tags } = readApi(document as JsonObject);
		return tags.flatMap(({ operations }) => operations.map(describe));
	} catch {
		throw new UsageError(
			`${url} did not return an OpenAPI document. Check that the address is that of a Flotilla gateway.`,
		);
	}
}

function describe({ id, method, path, parameters, body }: Operation): DescribedOperation {
	const namesIn = (wanted: string): readonly string[] =>
		parameters.filter(({ place }) => place === wanted).map(({ name }) => name);
	return {
		id,
		method,
		path,
		pathFields: namesIn('path'),
		queryFields: namesIn('query'),
		hasBody: body !== undefined,
		matchField: parameters.find(({ field }) => field !== undefined)?.field,
		takesIdempotencyKey: namesIn('header').includes('Idempotency-Key'),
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
	const { nearest } = await import('flotilla/gateway');
	const candidate = nearest(id, ofService.length > 0 ? ofService : ids);
	const question = candidate === undefined ? '' : ` Did you mean ${candidate}?`;
	const list =
		ofService.length > 0
			? `${service} has: ${ofService.map((one) => one.slice(service.length + 1)).join(', ')}.`
			: `The services are: ${services.join(', ')}.`;
	const rule = 'An operation needs `http` in its contract to be called here.';
	throw new UsageError(`There is no operation '${id}' at the gateway.${question}\n${list} ${rule}`);
}
