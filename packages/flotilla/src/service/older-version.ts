import type { ErrorMakers, ErrorSchema } from '../contract/client.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import type { DeclaredError } from '../contract/declared-error.ts';
import type { OperationDefinition, StreamOf } from '../contract/definition.ts';
import type { InputOf, OutputOf, Schema } from '../contract/schema.ts';
import { bothConvert } from '../contract/zod-schema.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/** An older major version of a contract, served by the current one. */
export interface OlderVersion {
	readonly '~flotilla': 'older-version';
	readonly contract: Contract;
	readonly current: Contract;
	/** By name of the operation or the event. */
	readonly conversions: Readonly<Record<string, AnyConversion | undefined>>;
}

/** The conversions of an operation without their types, which the compiler checked at the definition. */
export interface AnyConversion {
	readonly input?: (input: never) => unknown;
	readonly output?: (output: never) => unknown;
	/** For an event. */
	readonly data?: (data: never) => unknown;
	readonly errors?: Readonly<
		Record<string, ((data: never, errors: never) => DeclaredError) | undefined>
	>;
	/** The reverse of `output` and `errors`, for responses that the older version has stored. */
	readonly recorded?: Pick<AnyConversion, 'output' | 'errors'>;
}

/**
 * Serves an older major version of a contract by the current one, in the processes of its service. Callers of both
 * have one state, and an idempotency key means the same command in both.
 *
 * An operation needs a conversion only where the types do not fit: `input` turns an old input into a current one,
 * `output` a current result, or each value of a stream, into an old one, and `errors` has a function for each declared
 * error that the old version lacks or describes otherwise. `recorded` has their reverse, for retries and sagas that meet a response
 * which the old version has stored. An event with a new upcaster needs `data`, which turns a current event into an
 * old one, as long as the old version has subscribers.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the current version lacks an operation of the old one, or an event has
 *   a conversion, but no upcaster.
 * @example
 * const orders1 = olderVersion(OrdersV1, Orders, {
 *   place: {
 *     input: ({ sku }) => ({ lines: [{ sku, quantity: 1 }] }),
 *     output: ({ id, total }) => ({ id, totalMinor: total.amountMinor }),
 *   },
 * });
 * export default app('shop', [orders, orders1]);
 */
export function olderVersion<Old extends Contract, Current extends Contract>(
	old: Old,
	current: Current,
	conversions: Conversions<OperationsOf<Old>, OperationsOf<Current>> &
		EventConversions<EventsOf<Old>, EventsOf<Current>>,
): OlderVersion {
	const reject = (reason: string): never => {
		const message = `${old.name}@${old.version} cannot be served by ${current.name}@${current.version}: ${reason}.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	};
	if (old.name !== current.name) reject('they are versions of different contracts');
	if (old.version >= current.version) reject('it is no older version');
	for (const operation of old.operations.values()) {
		const { name, kind, streaming } = operation;
		const target = current.operations.get(name);
		if (target?.kind !== kind || target.streaming !== streaming) {
			return reject(`the latter has no such ${streaming ? 'stream' : kind} '${name}'`);
		}
		const conversion = (conversions as OlderVersion['conversions'])[name];
		for (const part of convertedTwice(operation, target, conversion ?? {})) {
			reject(
				`the schemas of both would convert the ${part} of '${name}', one after the other. Write a conversion that undoes one of them, or that returns its argument if twice does no harm`,
			);
		}
	}
	const all: OlderVersion['conversions'] = conversions;
	for (const { name, upcasters } of old.events.values()) {
		const isChanged = (current.events.get(name)?.upcasters.length ?? 0) > upcasters.length;
		if (all[name]?.data !== undefined && !isChanged)
			reject(`the event '${name}' has changed, so its stored ones need a new upcaster in \`from\``);
	}
	return { '~flotilla': 'older-version', contract: old, current, conversions: all };
}

/** The parts of an operation that both schemas convert, such as euros to cents. The compiler sees only that their types fit. */
function* convertedTwice(
	old: Operation,
	current: Operation,
	conversion: AnyConversion,
): Iterable<string> {
	for (const part of ['input', 'output'] as const) {
		if (!conversion[part] && bothConvert(old[part]?.schema, current[part]?.schema)) yield part;
	}
	for (const [code, { data }] of current.errors) {
		if (!conversion.errors?.[code] && bothConvert(old.errors.get(code)?.data.schema, data.schema))
			yield `error '${code}'`;
	}
}

type EventsOf<C> = C extends Contract<string, infer D> ? NonNullable<D['events']> : never;

type DataFor<D, F extends 'input' | 'output'> = D extends { readonly data: infer S extends Schema }
	? Form<S, F>
	: never;

type EventConversions<Old, Current> = {
	readonly [Name in keyof Old & keyof Current]?: {
		readonly data?: (data: DataFor<Current[Name], 'output'>) => DataFor<Old[Name], 'input'>;
	};
};

type OperationsOf<C> =
	C extends Contract<string, infer D>
		? NonNullable<D['queries']> & NonNullable<D['commands']>
		: never;

/** An entry for each operation; optional where the types fit. */
type Conversions<Old, Current> = {
	readonly [Name in keyof Old as IsOptional<
		Conversion<Old[Name], At<Current, Name>>,
		Name
	>]?: Conversion<Old[Name], At<Current, Name>>;
} & {
	readonly [Name in keyof Old as Exclude<
		Name,
		IsOptional<Conversion<Old[Name], At<Current, Name>>, Name>
	>]: Conversion<Old[Name], At<Current, Name>>;
};

type At<Operations, Name> = Name extends keyof Operations ? Operations[Name] : never;
type IsOptional<T, Name> = Readonly<Record<never, never>> extends T ? Name : never;

/** The conversions of one operation. */
type Conversion<Old, Current> = Step<'input', InputFor<Old, 'output'>, InputFor<Current, 'input'>> &
	Step<'output', ResponseFor<Current, 'output'>, ResponseFor<Old, 'input'>> &
	ErrorSteps<Old, Current> & { readonly recorded?: RecordedSteps<Old, Current> };

interface RecordedSteps<Old, Current> {
	readonly output?: (output: ResponseFor<Old, 'output'>) => ResponseFor<Current, 'input'>;
	readonly errors?: {
		readonly [Code in keyof ErrorsOf<Old>]?: ErrorStep<
			Current,
			OutputOf<ErrorSchema<ErrorsOf<Old>[Code]>>
		>;
	};
}

type Step<Name extends string, From, To> = [From] extends [To]
	? { readonly [N in Name]?: (value: From) => To }
	: { readonly [N in Name]: (value: From) => To };

type Form<S extends Schema, F extends 'input' | 'output'> = F extends 'input'
	? InputOf<S>
	: OutputOf<S>;

type InputFor<D, F extends 'input' | 'output'> = D extends {
	readonly input: infer S extends Schema;
}
	? Form<S, F>
	: undefined;

/** The result, or each value of a stream. */
type ResponseFor<D, F extends 'input' | 'output'> = D extends {
	readonly output: StreamOf<infer Item>;
}
	? Form<Item, F>
	: D extends { readonly output: infer S extends Schema }
		? Form<S, F>
		: undefined;

type ErrorsOf<D> = D extends { readonly errors: infer E } ? E : Readonly<Record<never, never>>;

/** The declared errors of the current version that are no errors of the old one. */
type NewErrors<Old, Current> = {
	[Code in keyof Current]: Code extends keyof Old
		? [OutputOf<ErrorSchema<Current[Code]>>] extends [InputOf<ErrorSchema<Old[Code]>>]
			? never
			: Code
		: Code;
}[keyof Current];

type ErrorStep<Old, Data> = (
	data: Data,
	errors: Old extends OperationDefinition ? ErrorMakers<Old> : never,
) => DeclaredError;

type ErrorSteps<Old, Current> = [NewErrors<ErrorsOf<Old>, ErrorsOf<Current>>] extends [never]
	? { readonly errors?: Readonly<Record<never, never>> }
	: {
			readonly errors: {
				readonly [Code in NewErrors<ErrorsOf<Old>, ErrorsOf<Current>>]: ErrorStep<
					Old,
					OutputOf<ErrorSchema<ErrorsOf<Current>[Code]>>
				>;
			};
		};
