import { usingPlatform } from '../call/call-context.ts';
import { currentContext } from '../context/current.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import type { OutputOf, Schema } from '../contract/schema.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Environment, Handler, Implementation } from '../service/environment.ts';
import type { AnyHandler, AnyImplementation, Service } from '../service/service.ts';
import type { Needs } from '../service/transaction.ts';
import { checkFeatures, type Feature } from '../service/uses.ts';
import { testingLimits } from './limits.ts';

/** A stand-in for a service in tests, which records its calls. */
export interface Double<C> extends Service {
	/**
	 * The inputs of the calls of each operation, oldest first, as its handler got them; the last 1,000. A
	 * command that is repeated with its idempotency key counts once.
	 */
	readonly calls: { readonly [Name in keyof OperationsOf<C>]: readonly InputSeen<C, Name>[] };
}

/** The implemented operations of a double, written like those of a service. */
export type DoubledOperations<C> = {
	readonly [Name in keyof OperationsOf<C>]?: Handler<OperationsOf<C>[Name]>;
};

/** The dependencies of a double. */
export interface DoubleOptions<C, N extends Needs, U extends readonly Feature[] = []> {
	/** The services that the double calls or subscribes to. */
	readonly needs?: N;
	/** The optional features of the double, as in a service. With any, the double has a database. */
	readonly uses?: U;
	/** Subscribers for events of the needed services, as in a service. */
	readonly on?: NonNullable<
		Implementation<C, N, U[number]>['on' & keyof Implementation<C, N, U[number]>]
	>;
}

type OperationsOf<C> =
	C extends Contract<string, infer D>
		? NonNullable<D['queries']> & NonNullable<D['commands']>
		: never;

type InputSeen<C, Name extends keyof OperationsOf<C>> = OperationsOf<C>[Name] extends {
	readonly input: infer S extends Schema;
}
	? OutputOf<S>
	: undefined;

/**
 * Creates a stand-in for a service, which the contract checks. Use it in an app in place of the real
 * service, embedded or simulated. It behaves like one: inputs and results are validated, `errors`
 * creates declared errors, and a repeated command gets its first result.
 *
 * @param operations The queries and commands that the test needs; or a function that gets the environment
 *   of a service and returns them, for operations that emit events in a `tx`. A call of any other
 *   operation fails with `FLOTILLA_DOUBLE_INCOMPLETE` and its name.
 * @throws {TypeError} The contract lacks one of the operations.
 * @example
 * const products = double(Products, {
 *   reserve: ({ sku, quantity }, { errors }) => {
 *     if (quantity > 3) throw errors.outOfStock({ sku });
 *     return { reservation: 'r1' };
 *   },
 * });
 * await using fleet = await run(app('test', [orders, products]), { dataDir });
 * await fleet.client(Orders).place({ sku: 'tea', quantity: 2 });
 * assert.deepEqual(products.calls.reserve, [{ sku: 'tea', quantity: 2 }]);
 */
export function double<
	C extends Contract,
	const N extends Needs = Readonly<Record<never, never>>,
	const U extends readonly Feature[] = [],
>(
	contract: C,
	operations:
		| DoubledOperations<C>
		| ((environment: Environment<C, N, U[number]>) => DoubledOperations<C>),
	options: DoubleOptions<C, N, U> = {},
): Double<C> {
	const { needs = {}, uses = [], on } = options;
	checkFeatures(`\`uses\` of the double '${contract.name}'`, uses);
	const calls: Record<string, unknown[]> = {};
	for (const name of contract.operations.keys()) calls[name] = [];
	if (typeof operations !== 'function') rejectUnknown(contract, operations);
	const implement = (environment: never): AnyImplementation => {
		const given = typeof operations === 'function' ? operations(environment) : operations;
		rejectUnknown(contract, given);
		return {
			...handlersOf(contract, given as Readonly<Record<string, AnyHandler>>, calls),
			...(on !== undefined && { on: on as NonNullable<AnyImplementation['on']> }),
		};
	};
	return {
		'~flotilla': 'service',
		contract,
		needs,
		uses,
		settings: undefined,
		migrations: uses.length > 0 || needsDatabase(contract, on !== undefined) ? [] : undefined,
		implement,
		calls: calls as Double<C>['calls'],
	};
}

/** Whether the double needs a database, as for commands, events and subscribers. */
function needsDatabase({ operations, events }: Contract, listens: boolean): boolean {
	const isRecorded = ({ kind, idempotent }: Operation): boolean =>
		kind === 'command' && !idempotent;
	return listens || events.size > 0 || [...operations.values()].some(isRecorded);
}

function handlersOf(
	contract: Contract,
	given: Readonly<Record<string, AnyHandler>>,
	calls: Readonly<Record<string, unknown[]>>,
): AnyImplementation {
	const queries: Record<string, AnyHandler> = {};
	const commands: Record<string, AnyHandler> = {};
	for (const operation of contract.operations.values()) {
		const { kind, name } = operation;
		const handler = given[name] ?? missing(contract, operation);
		const seen = calls[name] as unknown[];
		const kept: AnyHandler = (input, call) => {
			if (seen.push(input) > testingLimits.recordedCalls) seen.shift();
			return handler(input, call);
		};
		(kind === 'query' ? queries : commands)[name] = kept;
	}
	return { queries, commands };
}

function missing(contract: Contract, { name, address }: Operation): AnyHandler {
	return () => {
		usingPlatform(currentContext());
		const message = `The double of '${contract.name}' does not implement '${name}', which was called.`;
		throw new FlotillaError('FLOTILLA_DOUBLE_INCOMPLETE', message, {
			details: { operation: address },
		});
	};
}

function rejectUnknown({ name, operations }: Contract, given: object): void {
	const unknown = Object.keys(given).find((key) => !operations.has(key));
	if (unknown === undefined) return;
	const known = [...operations.keys()].join(', ');
	throw new TypeError(`The contract '${name}' has no operation '${unknown}'. It has: ${known}.`);
}
