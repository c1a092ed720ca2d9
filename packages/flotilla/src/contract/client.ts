import type { Consistency } from '../context/consistency.ts';
import type { Contract } from './contract.ts';
import type { DeclaredError } from './declared-error.ts';
import type { ErrorOf, OperationDefinition, StreamOf } from './definition.ts';
import type { InputOf, OutputOf, Schema } from './schema.ts';

/** Options of one call. */
export interface CallOptions {
	/** Timeout in milliseconds; the caller's own deadline applies too. */
	readonly timeoutMs?: number;
	/** Cancels the call when it aborts. */
	readonly signal?: AbortSignal;
	/**
	 * Identifies this command: 1 to 255 printable ASCII characters. For 7 days by default, a repeated call with the
	 * same key and input gets the first result. Default: a new key.
	 */
	readonly idempotencyKey?: string;
	/** How fresh the data of a query must be. Default: `strong`. Commands are always `strong`. */
	readonly consistency?: Consistency;
}

/** The result of a call as a value: the output, or an error that the contract declares. */
export type Result<Value, Problem> =
	{ readonly ok: true; readonly value: Value } | { readonly ok: false; readonly error: Problem };

/** The typed client of a contract: a function for each operation. */
export type Client<C> =
	C extends Contract<string, infer D>
		? Calls<NonNullable<D['queries']>> &
				Calls<NonNullable<D['commands']>> & {
					/**
					 * The same operations, which return declared errors as values. Other errors (deadline,
					 * unavailable, a bug) are still thrown.
					 */
					readonly try: TryCalls<NonNullable<D['queries']>> & TryCalls<NonNullable<D['commands']>>;
				}
		: never;

export type Calls<Operations, Options = CallOptions> = {
	readonly [Name in keyof Operations]: (
		...args: CallArguments<Operations[Name], Options>
	) => Operations[Name] extends { readonly output: StreamOf<infer Item> }
		? AsyncIterable<OutputOf<Item>>
		: Promise<ResponseOf<Operations[Name]>>;
};

export type TryCalls<Operations, Options = CallOptions> = {
	readonly [Name in keyof Operations as Operations[Name] extends { readonly output: StreamOf }
		? never
		: Name]: (
		...args: CallArguments<Operations[Name], Options>
	) => Promise<Result<ResponseOf<Operations[Name]>, DeclaredErrorOf<Operations[Name]>>>;
};

export type CallArguments<D, Options = CallOptions> = D extends {
	readonly input: infer S extends Schema;
}
	? [input: InputOf<S>, options?: Options]
	: [input?: undefined, options?: Options];

export type ResponseOf<D> = D extends { readonly output: infer S extends Schema }
	? OutputOf<S>
	: undefined;

/** The union of the declared errors of an operation; `never` when it declares none. */
export type DeclaredErrorOf<D> = D extends { readonly errors: infer E }
	? { [Code in keyof E & string]: DeclaredError<Code, OutputOf<ErrorSchema<E[Code]>>> }[keyof E &
			string]
	: never;

export type ErrorSchema<E> = E extends ErrorOf<infer S> ? S : E extends Schema ? E : never;

/** Creates the error to throw: `throw errors.notFound({ id })`. */
export type ErrorMakers<D extends OperationDefinition> = D extends { readonly errors: infer E }
	? {
			readonly [Code in keyof E & string]: (
				data: InputOf<ErrorSchema<E[Code]>>,
			) => DeclaredError<Code>;
		}
	: Readonly<Record<never, never>>;
