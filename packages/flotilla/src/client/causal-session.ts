import { Seen } from '../context/consistency.ts';
import { web } from './web.ts';

const NAME = 'flotilla-seen';

/** Where a session is kept, and how it sends requests. */
export interface CausalSessionOptions {
	/** Keeps the session across reloads and tabs, such as `localStorage`; only memory does when absent. */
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
			// A full or forbidden storage must not cost the answer of a command.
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
