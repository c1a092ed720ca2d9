import type {
	DataTag,
	InfiniteData,
	MutationFunction,
	QueryFunction,
	QueryKey,
	SkipToken,
} from '@tanstack/react-query';
import type { FlotillaError, HttpCallOptions, InputOf, LiveOptions, Schema } from 'flotilla/client';
import type { DeclaredErrorOf, ResponseOf } from 'flotilla/internal/client';

/** Calls one operation. */
export type Call = (input: unknown, options: HttpCallOptions) => Promise<unknown>;

/** The errors of an operation: those that it declares, and those of the platform. `code` tells them apart. */
export type ApiError<Definition> = DeclaredErrorOf<Definition> | FlotillaError;

/** The input of an operation; `void` lets a caller omit one that does not exist. */
export type Input<Definition> = Definition extends { readonly input: infer S extends Schema }
	? InputOf<S>
	: // biome-ignore lint/suspicious/noConfusingVoidType: TanStack's `mutate()` needs `void` to take no argument
		void;

/** TanStack cannot cache `undefined`, so a query without a result has `null`. */
type Data<Definition> =
	| Exclude<ResponseOf<Definition>, undefined>
	| (undefined extends ResponseOf<Definition> ? null : never);

type Retry<Definition> = (failures: number, error: ApiError<Definition>) => boolean;

/** Options of each call of a query. */
export type QueryCallOptions = Pick<HttpCallOptions, 'timeoutMs' | 'consistency'>;

/** Options of each call of a command. */
export interface CommandCallOptions<Variables>
	extends Pick<HttpCallOptions, 'timeoutMs' | 'awaitOutcomeMs'> {
	/** Derives the idempotency key from the input, so that it outlasts a reload. Default: a new key for each `mutate`. */
	readonly idempotencyKey?: (input: Variables) => string;
}

interface QueryOptions<Definition, Skip = never> {
	queryKey: DataTag<QueryKey, Data<Definition>, ApiError<Definition>>;
	queryFn: QueryFunction<Data<Definition>> | Skip;
	retry: Retry<Definition>;
}

/** A query with one result. */
export interface QueryApi<Definition> {
	/** The prefix of the keys of this query for this viewer, for `invalidateQueries`. */
	readonly key: QueryKey;
	/** Options for `useQuery`, `useSuspenseQuery` and `queryClient.query`. */
	queryOptions(input: Input<Definition>, options?: QueryCallOptions): QueryOptions<Definition>;
	/** With `skipToken`, the query does not run. */
	queryOptions(
		input: Input<Definition> | SkipToken,
		options?: QueryCallOptions,
	): QueryOptions<Definition, SkipToken>;
}

type Cursor = string | null;

interface PagedOptions<Definition, Skip = never> {
	queryKey: DataTag<QueryKey, InfiniteData<Data<Definition>, Cursor>, ApiError<Definition>>;
	queryFn: QueryFunction<Data<Definition>, QueryKey, Cursor> | Skip;
	retry: Retry<Definition>;
	initialPageParam: Cursor;
	getNextPageParam: (page: Data<Definition>) => Cursor;
}

/** A query whose input has `cursor`, and whose output has `nextCursor`. */
export interface PagedApi<Definition> extends QueryApi<Definition> {
	/** Options for `useInfiniteQuery`, `useSuspenseInfiniteQuery` and `queryClient.infiniteQuery`. */
	infiniteQueryOptions(
		input: Input<Definition>,
		options?: QueryCallOptions,
	): PagedOptions<Definition>;
	/** With `skipToken`, the query does not run. */
	infiniteQueryOptions(
		input: Input<Definition> | SkipToken,
		options?: QueryCallOptions,
	): PagedOptions<Definition, SkipToken>;
}

/** A command. */
export interface CommandApi<Definition> {
	/** Options for `useMutation`. All attempts of one `mutate` have the same idempotency key. */
	mutationOptions(options?: CommandCallOptions<Input<Definition>>): {
		mutationKey: QueryKey;
		mutationFn: MutationFunction<ResponseOf<Definition>, Input<Definition>>;
		retry: Retry<Definition>;
	};
}

/** A streaming query, for `useLive`. */
export interface LiveApi<Variables, Value, Problem> {
	/** Identifies this query for this viewer. */
	readonly key: QueryKey;
	/** Whether the query continues after a reconnect instead of starting again. */
	readonly resumes: boolean;
	/** Follows the query as `liveClient` does. */
	readonly follow: (input: Variables, options?: LiveOptions) => AsyncIterable<Value>;
	/** Carries the type of the errors, and has no value. */
	readonly '~error'?: Problem;
}
