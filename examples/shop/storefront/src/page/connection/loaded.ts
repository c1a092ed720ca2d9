import { useEffect, useState } from 'preact/hooks';
import { type Failure, failureOf } from './failure.ts';
import { returns } from './presence.ts';

/**
 * Loads data from the shop: once for each `key`, and again when the shop is back. Keeps the
 * previous value until the next one arrives, so that nothing flickers.
 *
 * @param load Its signal aborts when the result is no longer needed.
 */
export function useLoaded<T>(
	load: (signal: AbortSignal) => Promise<T>,
	key: string,
): { readonly value?: T; readonly failure?: Failure; readonly retry: () => void } {
	const [response, setResult] = useState<{ readonly value?: T; readonly failure?: Failure }>({});
	const [attempts, setAttempts] = useState(0);
	useEffect(() => {
		const request = new AbortController();
		load(request.signal).then(
			(value) => setResult({ value }),
			(error: unknown) => {
				if (!request.signal.aborted) setResult({ failure: failureOf(error) });
			},
		);
		return () => request.abort();
	}, [key, attempts, returns.value]);
	return { ...response, retry: () => setAttempts(attempts + 1) };
}
