import type { InputOf, OutputOf, WireSchema } from '../contract/schema.ts';
import { knownFields } from '../contract/unknown-fields.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { AdminContract, AdminDefinition, AdminOperation, AdminScope } from './contract.ts';
import { encodeCursor } from './cursor.ts';
import { endpointRoute } from './endpoint-route.ts';
import type { AdminEndpoint } from './http-route.ts';
import { adminLimits } from './limits.ts';
import { type AdminCallOptions, type AdminPage, type AdminRequest, execute } from './request.ts';
import { type AdminFailure, combine, placeKey } from './route.ts';

/** Calls admin operations by name. A `Fleet` is one; `connectAdmin` creates one for other processes. */
export interface AdminConnection {
	/**
	 * Calls an admin operation in the whole app. `adminClient` adds types.
	 *
	 * @param operation The names of the contract and the operation: `jobs/list`.
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID` or `FLOTILLA_ADMIN_OPERATION_UNKNOWN`: nothing has run. Any other
	 *   code: the operation has failed everywhere. If it has failed only in some processes, the page lists them.
	 */
	admin(operation: string, request?: AdminRequest): Promise<AdminPage>;
}

/** The field that says where an item comes from. */
export type AdminOrigin<Scope extends AdminScope> = {
	/** Only a sharded service has a `shard`. */
	service: { readonly service: string; readonly shard?: number | undefined };
	process: { readonly instance: string };
	app: unknown;
}[Scope];

/** A function for each operation of an admin contract. */
export type AdminClient<Definition extends AdminDefinition> = AdminCalls<
	Definition['queries'],
	Definition['scope']
> &
	AdminCalls<Definition['commands'], Definition['scope']>;

type AdminCalls<Operations, Scope extends AdminScope> = {
	readonly [Name in keyof Operations]: Operations[Name] extends infer Operation extends
		AdminOperation
		? (
				input: InputOf<Operation['input']>,
				options?: AdminCallOptions,
			) => Promise<AdminPage<OutputOf<Operation['output']> & AdminOrigin<Scope>>>
		: never;
};

/**
 * Connects to an app through the operations port of any one of its processes, which forwards to the others.
 *
 * @param endpoints With several, the results of all are merged, and each process counts once.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: there is no endpoint, or one is malformed.
 * @example
 * const app = connectAdmin({ url: '10.0.0.4:9090', token });
 */
export function connectAdmin(endpoints: AdminEndpoint | readonly AdminEndpoint[]): AdminConnection {
	const routes = [endpoints].flat().map(endpointRoute);
	if (routes.length === 0) {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', 'connectAdmin() needs an endpoint.');
	}
	const route = combine(routes);
	return { admin: (operation, request = {}) => execute(route, operation, JSON.stringify(request)) };
}

/**
 * Creates a typed client of an admin contract. It validates the items, and rejects like `AdminConnection.admin`. If the
 * app does not use the feature, the result of a query is empty, and a command rejects with
 * `FLOTILLA_ADMIN_OPERATION_UNKNOWN`.
 *
 * @example
 * const { items, failures } = await adminClient(JobsAdmin, fleet).list({ failing: true }, { limit: 20 });
 */
export function adminClient<Definition extends AdminDefinition>(
	contract: AdminContract<Definition>,
	connection: AdminConnection,
): AdminClient<Definition> {
	const calls = contract.operations.values().map(({ name, kind, output }) => {
		const operation = `${contract.name}/${name}`;
		const call = async (input: unknown, options: AdminCallOptions = {}): Promise<AdminPage> => {
			const { service, shard, instance, limit, cursor, timeoutMs } = options;
			const request = { input, service, shard, instance, limit, cursor, timeoutMs };
			const page = await connection.admin(operation, request).catch((error: unknown) => {
				const isUnknown = isFlotillaError(error, 'FLOTILLA_ADMIN_OPERATION_UNKNOWN');
				if (!isUnknown || kind === 'command') throw error;
				const start = cursor ?? encodeCursor(operation, new Map());
				return { items: [], hasMore: false, cursor: start, failures: [], isComplete: true };
			});
			const items = page.items.map((item) => checkedItem(contract, output as WireSchema, item));
			return { ...page, items: await Promise.all(items) };
		};
		return [name, call];
	});
	return Object.fromEntries(calls);
}

async function checkedItem(
	{ name, definition: { scope } }: AdminContract,
	schema: WireSchema,
	item: object,
): Promise<object> {
	const fields: readonly string[] = {
		service: ['service', 'shard'],
		process: ['instance'],
		app: [],
	}[scope];
	const known = knownFields(schema.json);
	const { origin = [], own = [] } = Object.groupBy(Object.entries(item), ([name]) =>
		fields.includes(name) && !known.has(name) ? 'origin' : 'own',
	);
	const checked = await schema.check(Object.fromEntries(own));
	if (checked.issues === undefined)
		return { ...Object.fromEntries(origin), ...(checked.value as object) };
	const problems = checked.issues
		.map(({ path, message }) => `${path || 'the item'}: ${message}`)
		.join('; ');
	const message = `An item of '${name}' does not match this version of its admin contract: ${problems}.`;
	throw new FlotillaError('FLOTILLA_OUTPUT_INVALID', message);
}

/**
 * Reads the pages of a query until there are no more.
 *
 * @param options Those of the first page. Its `limit` is 1_000 by default.
 * @example
 * for await (const { items } of pages((options) => jobs.list({}, options))) console.log(items);
 */
export async function* pages<Item>(
	query: (options: AdminCallOptions) => Promise<AdminPage<Item>>,
	options: AdminCallOptions = {},
): AsyncGenerator<AdminPage<Item>> {
	const { limit = adminLimits.pageItems } = options;
	for (let { cursor } = options; ;) {
		const page = await query({ ...options, limit, cursor });
		yield page;
		if (!page.hasMore) return;
		cursor = page.cursor;
	}
}

/** Reads all pages of a query into one. For lists that fit in memory. */
export async function allPages<Item>(
	query: (options: AdminCallOptions) => Promise<AdminPage<Item>>,
	options: AdminCallOptions = {},
): Promise<AdminPage<Item>> {
	const all: AdminPage<Item>[] = [];
	for await (const page of pages(query, options)) all.push(page);
	const failures = all.flatMap((page) => page.failures);
	return {
		items: all.flatMap(({ items }) => items),
		hasMore: false,
		cursor: all.at(-1)?.cursor ?? '',
		failures: [...new Map(failures.map((one) => [placeKey(one), one])).values()],
		isComplete: all.every(({ isComplete }) => isComplete),
	};
}

/** Describes a failure in one line: `orders (10.0.0.4:7400): …`. */
export function describeFailure({
	process,
	services,
	shard,
	message,
	effect,
}: AdminFailure): string {
	const names = `${services.join(', ')}${shard === undefined ? '' : ` on shard ${shard}`}`;
	const place = services.length === 0 ? process : `${names}${process ? ` (${process})` : ''}`;
	return `${place}: ${message}${effect === 'none' ? '' : ' The command may have taken effect there.'}`;
}
