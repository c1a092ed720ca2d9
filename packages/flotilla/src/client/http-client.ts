import { createClientWith } from '../call/client.ts';
import type { Calls, TryCalls } from '../contract/client.ts';
import type { Contract } from '../contract/contract.ts';
import { Gateway, type HttpCallOptions, type HttpClientOptions } from './gateway.ts';
import { web } from './web.ts';

type Reachable<Operations> = {
	readonly [Name in keyof Operations as Operations[Name] extends { readonly http: unknown }
		? Name
		: never]: Operations[Name];
};

/** A function for each operation of a contract that has an `http` binding. */
export type HttpClient<C> =
	C extends Contract<string, infer D>
		? Calls<Reachable<NonNullable<D['queries']>>, HttpCallOptions> &
				Calls<Reachable<NonNullable<D['commands']>>, HttpCallOptions> & {
					/** The same operations, which return declared errors as values. */
					readonly try: TryCalls<Reachable<NonNullable<D['queries']>>, HttpCallOptions> &
						TryCalls<Reachable<NonNullable<D['commands']>>, HttpCallOptions>;
				}
		: never;

/**
 * Creates a typed client of a contract over HTTP, based on `fetch`: for browsers, and for apps
 * outside the fleet. It has the operations with an `http` binding.
 *
 * Calls behave as within the fleet. Each has a deadline, and each recorded command an idempotency key,
 * with which the client retries when it cannot reach the gateway. The contract validates results and
 * declared errors. Leaving the loop over a streaming result ends it; a lost connection makes the loop
 * throw.
 *
 * Calls reject with a `DeclaredError` or an error of the platform: one from the gateway, or
 * `FLOTILLA_CONNECTION_LOST`, `FLOTILLA_DEADLINE_EXCEEDED`, `FLOTILLA_CANCELLED`,
 * `FLOTILLA_HTTP_FAILED` (the response came from another server) or `FLOTILLA_OUTPUT_INVALID`
 * (client and server have incompatible contracts).
 *
 * @throws {TypeError} `baseUrl` is missing outside a page.
 * @example
 * const orders = httpClient(Orders, { token: () => sessionStorage.getItem('token') ?? undefined });
 * const order = await orders.place({ lines: [{ sku: 'TEA-001', quantity: 1 }] });
 * for await (const { status } of orders.watch({ id: order.id })) show(status);
 */
export function httpClient<C extends Contract>(
	contract: C,
	options: HttpClientOptions = {},
): HttpClient<C> {
	const reachable = [...contract.operations].filter(([, { http }]) => http !== undefined);
	const gateway = new Gateway([...contract.operations.values()], options, web);
	const calls = { ...contract, operations: new Map(reachable) };
	// The gateway decides who calls, so no option needs to be dropped.
	return createClientWith(calls, gateway, (given: HttpCallOptions) => ({
		...given,
	})) as unknown as HttpClient<C>;
}
