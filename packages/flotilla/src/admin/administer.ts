import type { InputOf, OutputOf } from '../contract/schema.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { AdminContract, AdminDefinition, AdminOperation } from './contract.ts';
import type { Listing, Pager } from './page.ts';

type Awaitable<T> = T | Promise<T>;

/** Returns a page of a list, one item, or nothing. It cannot return an array, so no list is unpaged. */
export type AdminQuery<Operation extends AdminOperation> = (
	input: OutputOf<Operation['input']>,
	page: Pager,
) => Awaitable<Listing<InputOf<Operation['output']>> | InputOf<Operation['output']> | undefined>;

/** Returns the items that it has changed, if any. */
export type AdminCommand<Operation extends AdminOperation> = (
	input: OutputOf<Operation['input']>,
) => Awaitable<readonly InputOf<Operation['output']>[] | InputOf<Operation['output']> | undefined>;

/** A handler for each operation of an admin contract. */
export type AdminHandlers<Definition extends AdminDefinition> = (Definition extends {
	readonly queries: infer Queries extends Readonly<Record<string, AdminOperation>>;
}
	? { readonly queries: { readonly [Name in keyof Queries]: AdminQuery<Queries[Name]> } }
	: unknown) &
	(Definition extends {
		readonly commands: infer Commands extends Readonly<Record<string, AdminOperation>>;
	}
		? { readonly commands: { readonly [Name in keyof Commands]: AdminCommand<Commands[Name]> } }
		: unknown);

export type AnyHandler = (input: unknown, page: Pager) => unknown;

/** An admin contract with its handlers. Create it with `administer` or `administerServices`. */
export interface Administration {
	readonly '~flotilla': 'administration';
	readonly contract: AdminContract;
	/** In the scope `service`: the services of this process that it covers. */
	services(): readonly string[];
	/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: there is no handler. */
	handler(operation: string, service: string | undefined): AnyHandler;
}

/** The admin contracts of a feature: usually one. */
export type Administrations = Administration | readonly Administration[];

/**
 * Implements an admin contract with the scope `process` or `app`.
 *
 * @example
 * const feature = { admin: () => administer(CacheAdmin, { commands: { clear: () => ({ removed: cache.clear() }) } }) };
 */
export function administer<Definition extends AdminDefinition & { scope: 'process' | 'app' }>(
	contract: AdminContract<Definition>,
	handlers: NoInfer<AdminHandlers<Definition>>,
): Administration {
	return {
		'~flotilla': 'administration',
		contract,
		services: () => [],
		handler: (operation) => handlerOf(contract, handlers, operation),
	};
}

/**
 * Implements an admin contract with the scope `service`.
 *
 * @param services What the handlers need, by name of the service, such as the `units` of a feature.
 * @param handlersOf Creates the handlers for one service, for each request.
 * @example
 * administerServices(NotesAdmin, units, ({ database }) => ({
 *   queries: {
 *     list: (_, page) =>
 *       database.snapshot((session) => page.select(session, { from: sql`select * from notes`, orderBy: ['id'] }, toNote)),
 *   },
 * }));
 */
export function administerServices<Definition extends AdminDefinition & { scope: 'service' }, T>(
	contract: AdminContract<Definition>,
	services: ReadonlyMap<string, T>,
	handlersOf: (value: T, service: string) => NoInfer<AdminHandlers<Definition>>,
): Administration {
	return {
		'~flotilla': 'administration',
		contract,
		services: () => [...services.keys()],
		handler: (operation, service = '') =>
			handlerOf(contract, handlersOf(services.get(service) as T, service), operation),
	};
}

function handlerOf({ name }: AdminContract, handlers: unknown, operation: string): AnyHandler {
	const { queries, commands } = handlers as Partial<
		Record<'queries' | 'commands', Readonly<Record<string, AnyHandler>>>
	>;
	const handler = queries?.[operation] ?? commands?.[operation];
	if (handler !== undefined) return handler;
	const message = `The admin operation ${name}/${operation} has no handler.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
