export { type Api, type Operation, type Parameter, readApi } from './document/api.ts';
export { exampleOf } from './document/example.ts';
export type { Json, JsonObject } from './document/json.ts';

/**
 * The files of a page that shows an API and calls its operations. The page only requests
 * `/openapi.json` from the same origin.
 *
 * @example
 * await gateway(fleet, { docs: false, pages: [{ at: '/internal/api', directory }] });
 */
export const directory: URL = new URL('../dist/page/', import.meta.url);
