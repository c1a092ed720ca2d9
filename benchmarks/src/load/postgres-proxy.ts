import type * as TestingProxy from '../../../packages/engines/postgres/src/testing-proxy.ts';

export type Traffic = TestingProxy.Traffic;

// The package does not export the proxy of its tests.
const url = new URL('./testing-proxy.ts', import.meta.resolve('@flotilla/postgres'));

export const { openPostgresProxy }: typeof TestingProxy = await import(url.href);
