/**
 * Options for TanStack Query and live queries for React, from a contract.
 *
 * @module
 */

export { type Api, type ApiOptions, createApi, type Viewer } from './api.ts';
export { ApiProvider, type ApiProviderProps, useApi } from './api-provider.ts';
export type { ApiError, CommandApi, LiveApi, PagedApi, QueryApi } from './operation-api.ts';
export { type Live, type UseLiveOptions, useLive } from './use-live.ts';
