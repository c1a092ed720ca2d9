/**
 * Aggregates, whose state is computed from their events: `service(contract, { aggregates: [Order] }, …)`.
 *
 * @module
 */

export type { Cause } from './context/cause.ts';
export { aggregate } from './features/event-sourcing/aggregate.ts';
export type {
	Aggregate,
	AggregateDefinition,
	AggregateEvent,
	HistoryEntry,
	NewEvent,
	Versioned,
} from './features/event-sourcing/definition.ts';
// For `flotilla contract lock`.
export { lockAggregates } from './features/event-sourcing/lock-aggregates.ts';
