// The few names that `flotilla --help` and `flotilla call` need, without the rest of the platform.

export { serverEvents } from './client/event-stream.ts';
export { tokenHeader } from './client/token-header.ts';
export { basePathOf, contractMediaType, routeTagOf } from './contract/http-shape.ts';
export { parseForeignJson, roundingProblem } from './database/rows/exact-numbers.ts';
export { type ErrorCode, errorTable } from './errors/error-table.ts';
