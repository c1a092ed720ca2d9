/**
 * Calls HTTP and gRPC servers that are not built on Flotilla, through contracts. It loads no gateway.
 *
 * @module
 */

export { externalApi } from './external/external-api.ts';
export type { ExternalApiOptions } from './external/options.ts';
