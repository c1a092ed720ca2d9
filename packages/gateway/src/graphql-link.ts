import type { Contract, InputOf, QueryDefinition, Schema, StreamOf } from 'flotilla';

/** A field that GraphQL adds to a type: the result of a query, often of another service. */
export interface Link {
	/** The type and the new field: `OrderLine.product`. */
	readonly field: string;
	readonly contract: Contract;
	readonly query: string;
	readonly inputOf: (parent: never) => unknown;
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
