import { environmentManager, hashKey, type QueryKey } from '@tanstack/react-query';
import {
	type Contract,
	type HttpClientOptions,
	httpClient,
	liveClient,
	type OutputOf,
} from 'flotilla/client';
import type { ResponseOf, StreamOf } from 'flotilla/internal/client';
import { commandApi } from './commands.ts';
import type {
	ApiError,
	Call,
	CommandApi,
	Input,
	LiveApi,
	PagedApi,
	QueryApi,
} from './operation-api.ts';
import { queryApi } from './queries.ts';

/** The owner of cached data. It is part of each key and is never sent, so it grants nothing. */
export interface Viewer {
	/** The id of the user; `null` for a visitor who has not signed in. */
	readonly user: string | null;
	/** The organization for which the user acts; `null` if there is none. */
	readonly organization: string | null;
}

/** The options of `httpClient`, and the viewer to which their credentials belong. TanStack counts the attempts. */
export interface ApiOptions extends Omit<HttpClientOptions, 'attemptsMax'> {
	readonly viewer: Viewer;
}

type Bound<Operations> = keyof {
	[Name in keyof Operations as Operations[Name] extends { readonly http: unknown }
		? Name
		: never]: unknown;
} &
	keyof Operations;

type IsPaged<D> = 'cursor' extends keyof Input<D>
	? 'nextCursor' extends keyof ResponseOf<D>
		? true
		: false
	: false;

type Queries<Operations> = {
	readonly [Name in Bound<Operations>]: Operations[Name] extends {
		readonly output: StreamOf<infer Item>;
	}
		? LiveApi<Input<Operations[Name]>, OutputOf<Item>, ApiError<Operations[Name]>>
		: IsPaged<Operations[Name]> extends true
			? PagedApi<Operations[Name]>
			: QueryApi<Operations[Name]>;
};

type Commands<Operations> = { readonly [Name in Bound<Operations>]: CommandApi<Operations[Name]> };

/** A member for each operation of a contract that has an `http` binding. */
export type Api<C> =
	C extends Contract<string, infer D>
		? Queries<NonNullable<D['queries']>> &
				Commands<NonNullable<D['commands']>> & {
					/** The prefix of all keys of this contract for this viewer, for `invalidateQueries`. */
					readonly $key: QueryKey;
				}
		: never;

/**
 * Creates the options of a contract for one viewer, such as the user of one request on a server. `token` must
 * only ever return a token of that viewer. Components use `useApi`, which stops when the viewer changes.
 *
 * @throws {TypeError} `viewer` is incomplete, or `baseUrl` is missing outside a page.
 * @example
 * const tasks = createApi(Tasks, { viewer, baseUrl, token: () => session.token });
 * await queryClient.query(tasks.get.queryOptions({ id }));
 */
export function createApi<C extends Contract>(contract: C, options: ApiOptions): Api<C> {
	const { viewer: _, ...connection } = options;
	const $key = [...viewerKey(options), `${contract.name}@${contract.version}`];
	// Retries on two levels would multiply. TanStack's wait while a browser is offline, and a server has none of them.
	const attempts = environmentManager.isServer() ? {} : { attemptsMax: 1 };
	const calls: object = httpClient<Contract>(contract, { ...connection, ...attempts });
	const streams: object = liveClient<Contract>(contract, connection);
	const api: Record<string, unknown> = { $key };
	for (const [name, { http, kind, streaming }] of contract.operations) {
		if (http === undefined) continue;
		const key = [...$key, name];
		const call: Call = Reflect.get(calls, name);
		if (streaming) {
			api[name] = { key, resumes: !!http.resumeField, follow: Reflect.get(streams, name) };
		} else api[name] = kind === 'query' ? queryApi(key, call) : commandApi(key, call);
	}
	return Object.freeze(api) as Api<C>;
}

/**
 * The start of every key: the viewer, and the options that may select other data. It lacks `baseUrl`, which may
 * differ between a server and the page that it hydrates.
 *
 * @throws {TypeError} A part of the viewer is missing, which would give several viewers one key.
 */
export function viewerKey(options: ApiOptions): QueryKey {
	const { viewer, baseUrl: _url, token: _token, fetch: _fetch, ...selecting } = options;
	const parts = (['user', 'organization'] as const).map((name) => {
		const value: unknown = viewer?.[name];
		if (value === null || (typeof value === 'string' && value !== '')) return value;
		const given = value === '' ? 'empty' : typeof value;
		throw new TypeError(`viewer.${name} is ${given}, but must be an id, or null if there is none.`);
	});
	return ['flotilla', ...parts, hashKey([selecting])];
}
