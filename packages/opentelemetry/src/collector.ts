export type { Store } from './queries.ts';
