import { compileEvents, type EventType } from './compile-events.ts';
import { compileOperations, type Operation } from './compile-operations.ts';
import type { ContractDefinition } from './definition.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { rejectUnknownKeys } from './naming.ts';

/**
 * The interface of a service, as data: it contains no code of the service, so browsers, other services
 * and exporters may import it. Recognise it by its brand, never by `instanceof`.
 */
export interface Contract<
	Name extends string = string,
	Definition extends ContractDefinition = ContractDefinition,
> {
	readonly '~flotilla': 'contract';
	readonly name: Name;
	readonly version: number;
	/** The definition as its author wrote it: the source of all types. */
	readonly definition: Definition;
	/** The queries and commands, ready to be called and exported, by name. */
	readonly operations: ReadonlyMap<string, Operation>;
	/** The events, by name. */
	readonly events: ReadonlyMap<string, EventType>;
}

/**
 * Facts about an app for the compiler. With `scopes`, it rejects any other one in the `auth` of a contract.
 *
 * @example
 * declare module 'flotilla' {
 *   interface Register { scopes: 'user' | 'admin' }
 * }
 */
// biome-ignore lint/suspicious/noEmptyInterface: an app adds its members
export interface Register {}

type RegisteredScopes = Register extends { readonly scopes: infer Scope extends string }
	? {
			readonly [Kind in 'queries' | 'commands']?: Readonly<
				Record<string, object & { readonly auth?: 'public' | Scope | readonly Scope[] }>
			>;
		}
	: unknown;

/**
 * Defines a contract.
 *
 * @param name The service's name: `a-z`, `0-9` and `-`, starting with a letter, at most 40.
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: the message names the broken rule and its place.
 * @example
 * const Greeter = contract('greeter', {
 *   version: 1,
 *   queries: {
 *     greet: { input: z.object({ name: z.string() }), output: z.object({ text: z.string() }) },
 *   },
 * });
 */
export function contract<
	const Name extends string,
	const Definition extends ContractDefinition & RegisteredScopes,
>(name: Name, definition: Definition): Contract<Name, Definition> {
	if (!/^[a-z][a-z0-9-]{0,39}$/.test(name)) {
		throwInvalidContract(
			`The contract name '${name}' must be 1 to 40 of a-z, 0-9 and -, starting with a letter.`,
		);
	}
	if (!Number.isSafeInteger(definition.version) || definition.version < 1) {
		throwInvalidContract(
			`The version of the contract '${name}' is ${definition.version}, but must be a whole number from 1.`,
		);
	}
	const known = [
		'version',
		'description',
		'deprecated',
		'http',
		'grpc',
		'queries',
		'commands',
		'events',
		'signals',
	];
	rejectUnknownKeys(`The contract '${name}'`, definition, known);
	return {
		'~flotilla': 'contract',
		name,
		version: definition.version,
		definition,
		operations: compileOperations(name, definition),
		events: compileEvents(name, definition),
	};
}
