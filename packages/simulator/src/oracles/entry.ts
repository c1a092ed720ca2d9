import type { ReferenceRequest } from './counterexample.ts';
import type { Execution, State } from './reference-run.ts';

/** One request of a history. Its two states have the same `images` if it has had no effect. */
export interface Entry {
	readonly request: ReferenceRequest;
	readonly execution: Execution;
	readonly before: State;
	readonly after: State;
}
