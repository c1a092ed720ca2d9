import type { Action, HandlerRun } from '../recording/records.ts';
import type { Execution } from './reference-run.ts';

/** How an execution differs from all that would be acceptable. */
export interface Difference {
	/**
	 * - `stale read`: a handler has done what it does at no single moment.
	 * - `late step`: later work of a request has overwritten or missed another request.
	 * - `overtaken`: a request has another effect if a part of its own work comes later.
	 * - `crash`, `rerun`: a request has another effect if it is interrupted.
	 * - `cut short`, `new key`: a crash has lost the rest of a handler, or has repeated an external effect.
	 * - `leftover`: a rejected request has changed an earlier row.
	 * - `memory`, `other instance`: a new process responds unlike one that has served all requests, or only the queries.
	 */
	readonly kind:
		| 'stale read'
		| 'late step'
		| 'overtaken'
		| 'crash'
		| 'cut short'
		| 'new key'
		| 'rerun'
		| 'leftover'
		| 'memory'
		| 'other instance';
	readonly execution: Execution;
	/** The executions that it should have resembled. */
	readonly references: readonly Execution[];
	/** The handler that is to blame. */
	readonly run: HandlerRun;
	/** The call or the request that was lost or repeated. */
	readonly action?: Action;
	/** The differing fields: see `Facts`. */
	readonly fields: readonly string[];
	/** If the references lack other effects too: a response shows the difference only if it has one of these values. */
	readonly values?: readonly unknown[];
	/** Whether a caller or an external server has seen it already. */
	readonly isSeen: boolean;
	/** Whether each field alone is as in some reference. Then it may take one call for each reference to show the difference. */
	readonly isMixed?: boolean;
	/** Why the platform promises nothing better. Then it is only a hint. */
	readonly excuse?: 'eventual consistency' | 'compensation' | 'external server';
}
