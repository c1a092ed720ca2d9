// Receives telemetry and keeps it.

export { type Collector, type CollectorOptions, openCollector } from './collector/collector.ts';
export { type EmbeddedCollector, embeddedCollector } from './collector/embedded-collector.ts';
export { openStore, type StoreOptions } from './collector/open-store.ts';
export type { Store } from './queries.ts';
