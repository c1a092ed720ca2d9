// The parts of the client that `@flotilla/react` shares. It is no public API. A separate entry keeps Node out of pages.

export { isPlatformError, uncertain } from './client/failure.ts';
export { liveClientOn } from './client/live-client.ts';
export { isTemporary } from './client/temporary.ts';
export { web } from './client/web.ts';
export type { DeclaredErrorOf, ResponseOf } from './contract/client.ts';
export type { StreamOf } from './contract/definition.ts';
export { CodedError } from './errors/coded-error.ts';
