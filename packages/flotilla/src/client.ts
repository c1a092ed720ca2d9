/**
 * Calls services over HTTP, from browsers and anywhere else. Nothing here needs Node.
 *
 * @module
 */

export { type CausalSessionOptions, causalSession } from './client/causal-session.ts';
export { type ServerEvent, serverEvents } from './client/event-stream.ts';
export type { HttpCallOptions, HttpClientOptions } from './client/gateway.ts';
export { type HttpClient, httpClient } from './client/http-client.ts';
export { type LiveClient, type LiveOptions, liveClient } from './client/live-client.ts';
export { tokenHeader } from './client/token-header.ts';
export type { Result } from './contract/client.ts';
export { type Contract, contract } from './contract/contract.ts';
export { DeclaredError, isDeclaredError } from './contract/declared-error.ts';
export { error, stream } from './contract/definition.ts';
export { contractMediaType, type HttpShape, type TokenSource } from './contract/http-shape.ts';
export type { InputOf, OutputOf, Schema } from './contract/schema.ts';
export type { Effect, FlotillaError } from './errors/flotilla-error.ts';
export { isFlotillaError } from './errors/flotilla-error.ts';
