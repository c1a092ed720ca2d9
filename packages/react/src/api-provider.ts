'use client';

import { hashKey } from '@tanstack/react-query';
import type { Contract } from 'flotilla/client';
import { CodedError, web } from 'flotilla/internal/client';
import {
	type Context,
	createContext,
	createElement,
	type ReactNode,
	use,
	useInsertionEffect,
	useState,
} from 'react';
import { type Api, type ApiOptions, createApi, viewerKey } from './api.ts';

/** The viewer and its credentials, for all components below. */
export interface ApiProviderProps extends ApiOptions {
	readonly children?: ReactNode;
}

/** The time for which one viewer uses the page. */
class Session {
	/** The options of the latest render; `undefined` after the viewer has left. */
	current: ApiOptions | undefined;
	readonly #options: ApiOptions;
	readonly #apis = new WeakMap<Contract, unknown>();

	constructor(options: ApiOptions) {
		this.current = options;
		this.#options = {
			...options,
			token: async () => {
				const token = await this.#whileCurrent().token?.();
				// The viewer may have changed during a refresh, and the token with it.
				this.#whileCurrent();
				return token;
			},
			fetch: (url, init) => (this.#whileCurrent().fetch ?? web.fetch)(url, init),
		};
	}

	apiOf<C extends Contract>(contract: C): Api<C> {
		if (!this.#apis.has(contract)) this.#apis.set(contract, createApi(contract, this.#options));
		return this.#apis.get(contract) as Api<C>;
	}

	#whileCurrent(): ApiOptions {
		if (this.current !== undefined) return this.current;
		const text = 'The viewer that began this call has left the page, so this attempt was not sent.';
		throw new CodedError('FLOTILLA_CANCELLED', text, { effect: 'none' });
	}
}

const SessionContext: Context<Session | undefined> = createContext<Session | undefined>(undefined);

/**
 * Gives `useApi` its viewer and credentials. When the viewer changes, its children mount anew, so that no state or
 * placeholder of the previous viewer remains. Calls of that viewer that still wait fail with `FLOTILLA_CANCELLED`,
 * instead of running with the credentials of the next one.
 *
 * @throws {TypeError} `viewer` is incomplete.
 */
export function ApiProvider({ children, ...options }: ApiProviderProps): ReactNode {
	const key = hashKey([viewerKey(options), options.baseUrl]);
	return createElement(SessionProvider, { key, options }, children);
}

function SessionProvider(props: { options: ApiOptions; children?: ReactNode }): ReactNode {
	const { options, children } = props;
	const [session] = useState(() => new Session(options));
	// Other effects run after those of children, or are also undone while Suspense hides the tree.
	useInsertionEffect(() => {
		session.current = options;
		return () => {
			session.current = undefined;
		};
	});
	return createElement(SessionContext, { value: session }, children);
}

/**
 * Returns the options of a contract for the viewer of the nearest `ApiProvider`. The result is the same in each render.
 *
 * @throws {TypeError} There is no `ApiProvider`, or it lacks `baseUrl` while a server renders.
 * @example
 * const tasks = useApi(Tasks);
 * const { data } = useQuery(tasks.get.queryOptions({ id }));
 */
export function useApi<C extends Contract>(contract: C): Api<C> {
	const session = use(SessionContext);
	if (session === undefined) throw new TypeError('useApi() needs an <ApiProvider> above it.');
	return session.apiOf(contract);
}
