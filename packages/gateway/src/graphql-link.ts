import type { Contract, InputOf, QueryDefinition, Schema, StreamOf } from 'flotilla';
import { throwInvalidOptions } from './rejections.ts';

/** A field that GraphQL adds to a type: the result of a query, often of another service. */
export interface Link {
	/** The type and the new field: `OrderLine.product`. */
	readonly field: string;
	readonly contract: Contract;
	readonly query: string;
	/** Makes the input of the query from the object that gets the field; with `batching`, its key. */
	readonly inputOf: (parent: never) => unknown;
	readonly batching?: Batching;
}

/** How a link asks for many keys in one call. `BatchLinkOptions` describes the fields. */
export interface Batching {
	readonly inputOf: (keys: never) => unknown;
	readonly list: string | undefined;
	readonly keyField: string;
	readonly keysMax: number;
}

/** The queries of a contract that return a single result. */
type QueryOf<C> =
	C extends Contract<string, infer D>
		? {
				[Name in keyof D['queries']]: NonNullable<D['queries']>[Name] extends {
					readonly output: StreamOf;
				}
					? never
					: Name;
			}[keyof D['queries']] &
				string
		: never;

type QueryInput<C extends Contract, Name extends string> = NonNullable<
	C['definition']['queries']
>[Name] extends infer Query extends QueryDefinition
	? Query extends { readonly input: infer S extends Schema }
		? InputOf<S>
		: Readonly<Record<string, never>>
	: never;

/**
 * Joins two GraphQL types: adds a field that holds the result of a query. Equal inputs within a request are queried
 * once. The field is `null` where `inputOf` returns `undefined`.
 *
 * @param field The type and the new field. A type has the name that its schema has by `.meta({ id })`.
 * @param query The query of the contract. Clients need its scope, as when they call it directly.
 * @param inputOf Makes the input of the query from the object that gets the field, as JSON with all its fields. Without
 *   a type for its parameter, the compiler knows only fields with the names of the input.
 * @example
 * link('OrderLine.product', Products, 'get', ({ sku }) => ({ sku }))
 * link('Order.customer', Users, 'get', ({ userId }: Order) => ({ id: userId }))
 */
export function link<
	C extends Contract,
	const Name extends QueryOf<C>,
	Parent = QueryInput<C, Name>,
>(
	field: `${string}.${string}`,
	contract: C,
	query: Name,
	inputOf: (parent: Parent) => QueryInput<C, Name> | undefined,
): Link {
	return { field, contract, query, inputOf };
}

/** How `batchLink` finds the item for an object. */
export interface BatchLinkOptions<Parent, Key, Input> {
	/** The key of the item, from the object that gets the field. The field is `null` for `undefined` and `null`. */
	readonly keyOf: (parent: Parent) => Key | null | undefined;
	/** Makes the input of the query from distinct keys. */
	readonly inputOf: (keys: Key[]) => Input;
	/** The field of the result that has the items. Leave it out if the result is a list itself. */
	readonly list?: string;
	/** The field of an item that has its key. Items may come in any order. */
	readonly keyField: string;
	/** The most keys in one call, 1 or more. Default: 100. */
	readonly keysMax?: number;
}

/**
 * Like `link`, for a query that takes many keys and returns a list: all objects of one level of a response share its calls.
 * The field holds the item with the key of its object, or `null` if there is none. If a call fails, all its fields fail.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: `keysMax` is invalid. The gateway checks `list` and `keyField` at its start.
 * @example
 * batchLink('OrderLine.product', Products, 'getMany', {
 *   keyOf: ({ sku }: OrderLine) => sku,
 *   inputOf: (skus) => ({ skus }),
 *   list: 'items',
 *   keyField: 'sku',
 * })
 */
export function batchLink<
	C extends Contract,
	const Name extends QueryOf<C>,
	Parent,
	Key extends string | number,
>(
	field: `${string}.${string}`,
	contract: C,
	query: Name,
	options: BatchLinkOptions<Parent, Key, QueryInput<C, Name>>,
): Link {
	const { keyOf, inputOf, list, keyField, keysMax = 100 } = options;
	if (!Number.isInteger(keysMax) || keysMax < 1) {
		throwInvalidOptions(`keysMax of the link ${field} is ${keysMax}, but must be 1 or more`);
	}
	return { field, contract, query, inputOf: keyOf, batching: { inputOf, list, keyField, keysMax } };
}
