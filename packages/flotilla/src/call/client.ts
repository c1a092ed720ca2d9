import type { CallOptions, Client } from '../contract/client.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import { isDeclaredError } from '../contract/declared-error.ts';

/** Transports calls to their callees. */
export interface Invoker<Options = CallOptions> {
	invoke(operation: Operation, input: unknown, options?: Options): Promise<unknown>;
	stream(operation: Operation, input: unknown, options?: Options): AsyncIterable<unknown>;
}

/** Creates a typed client of a contract over an invoker. */
export function createClient<C extends Contract>(contract: C, invoker: Invoker): Client<C> {
	return createClientWith(contract, invoker, onlyKnown);
}

/**
 * Creates a typed client over an invoker with its own options.
 *
 * @param known Picks the options that clients may set. Those reserved for gateways, such as the
 *   principal, are dropped.
 */
export function createClientWith<C extends Contract, Options extends CallOptions>(
	contract: C,
	invoker: Invoker<Options>,
	known: (options: Options) => Options,
): Client<C> {
	const calls: Record<string, unknown> = {};
	const attempts: Record<string, unknown> = {};
	for (const [name, operation] of contract.operations) {
		if (operation.streaming) {
			calls[name] = (input: unknown, options?: Options) =>
				invoker.stream(operation, input, options && known(options));
			continue;
		}
		const invoke = (input: unknown, options?: Options): Promise<unknown> =>
			invoker.invoke(operation, input, options && known(options));
		calls[name] = invoke;
		attempts[name] = (input: unknown, options?: Options) =>
			invoke(input, options).then(
				(value) => ({ ok: true, value }),
				(error: unknown) => {
					if (isDeclaredError(error)) return { ok: false, error };
					throw error;
				},
			);
	}
	return Object.freeze({ ...calls, try: Object.freeze(attempts) }) as Client<C>;
}

function onlyKnown({ timeoutMs, signal, idempotencyKey, consistency }: CallOptions): CallOptions {
	return {
		...(timeoutMs !== undefined && { timeoutMs }),
		...(signal !== undefined && { signal }),
		...(idempotencyKey !== undefined && { idempotencyKey }),
		...(consistency !== undefined && { consistency }),
	};
}
