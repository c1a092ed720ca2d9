import type { CallSite } from '../recording/call-site.ts';
import type { HandlerRun } from '../recording/records.ts';
import type { ContractOption } from '../recording/sources.ts';

/** The names of the checks that a comment in the app can dismiss. */
export type CheckName =
	| 'lost-update'
	| 'ignored-condition'
	| 'partial-effect'
	| 'repeated-effect'
	| 'event-order'
	| 'clock-skew'
	| 'stale-cache'
	| 'tenant-leak'
	| 'unknown-outcome'
	| 'nondeterministic-saga'
	| 'impure-transaction'
	| 'dropped-signal'
	| 'unreleased-lock'
	| 'unexecuted-query'
	| 'busy-loop';

/** A pattern in a recording that is usually a bug. */
export interface Suspicion {
	readonly check: CheckName;
	/** The same for every seed. */
	readonly name: string;
	/** Whether it breaks a promise to a caller, so that it is a failure instead of a warning. */
	readonly isCertain?: boolean;
	readonly summary: string;
	/** The lines that take part, each with its role. A comment at any of those that are `isOwn` dismisses it. */
	readonly lines: readonly SuspectLine[];
	/** The options in contracts that take part. */
	readonly options?: readonly ContractOption[];
	readonly remedy: string;
	/** The runs of its story. */
	readonly runs: readonly HandlerRun[];
	readonly atMs: number;
}

export interface SuspectLine {
	readonly role: string;
	/** The first that has a line of the app counts. */
	readonly sites: readonly (CallSite | undefined)[];
	/** Whether it belongs to the suspect, and not to the code that has interfered with it. */
	readonly isOwn: boolean;
}
