import { type QueryFunctionContext, type QueryKey, skipToken } from '@tanstack/react-query';
import type { Call, QueryCallOptions } from './operation-api.ts';
import { retry } from './retry.ts';

/** Implements `PagedApi`. The types hide `infiniteQueryOptions` where a query has no pages. */
export function queryApi(key: QueryKey, call: Call): object {
	const optionsOf = (kind: 'one' | 'pages', input: unknown, options?: QueryCallOptions) => {
		const queryFn = async ({ signal, pageParam }: QueryFunctionContext<QueryKey, unknown>) => {
			const isLater = kind === 'pages' && pageParam !== null;
			const whole = isLater ? { ...(input as object), cursor: pageParam } : input;
			return (await call(whole, { ...options, signal })) ?? null;
		};
		return input === skipToken
			? { queryKey: [...key, 'skipped'], queryFn: skipToken, retry }
			: { queryKey: [...key, kind, input ?? null], queryFn, retry };
	};
	return {
		key,
		queryOptions: (input: unknown, options?: QueryCallOptions) => optionsOf('one', input, options),
		infiniteQueryOptions: (input: unknown, options?: QueryCallOptions) => ({
			...optionsOf('pages', input, options),
			// Unlike `undefined`, `null` survives dehydration as JSON.
			initialPageParam: null,
			getNextPageParam: (page: { readonly nextCursor?: string | null }) => page.nextCursor || null,
		}),
	};
}
