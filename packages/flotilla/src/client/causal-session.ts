import { Seen } from '../context/consistency.ts';
import { web } from './web.ts';

const NAME = 'flotilla-seen';

/** Where a session is kept, and how it sends requests. */
export interface CausalSessionOptions {
	/** Persists the session across reloads and tabs, such as `localStorage`. By default it is kept only in memory. */
	readonly storage?: {
		getItem(key: string): string | null;
		setItem(key: string, value: string): void;
	};
	/** Replaces the global `fetch`. */
	readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
}

/**
 * Makes a `fetch` for `httpClient` that remembers what its clients have written and read. Their `causal` queries can then
 * use any replica that has it. Without a session, such queries are `strong`.
 *
 * @example
 * const orders = httpClient(Orders, { fetch: causalSession({ storage: localStorage }) });
 * await orders.place({ lines });
 * await orders.list({}, { consistency: 'causal' });
 */
export function causalSession(
	options: CausalSessionOptions = {},
): (url: string, init: RequestInit) => Promise<Response> {
	const { storage, fetch: send = web.fetch } = options;
	const seen = new Seen();
	const synchronize = (): void => {
		try {
			seen.merge(storage?.getItem(NAME) ?? '');
			storage?.setItem(NAME, seen.text);
		} catch {
			// Full or blocked storage must not lose the result of a command.
		}
	};
	return async (url, init) => {
		synchronize();
		const headers = new Headers(init.headers);
		headers.set(NAME, seen.text);
		const response = await send(url, { ...init, headers });
		if (seen.merge(response.headers.get(NAME) ?? '')) synchronize();
		return response;
	};
}
