import type { Entry } from './journal.ts';

// Rows and idempotency keys keep the spellings of earlier releases. Users never see them.

/** `sleeping`: it waits for a time, a signal or a child. `expected`: it has signals, but has not started. */
export type SagaState = 'expected' | 'running' | 'sleeping' | 'compensating' | 'failed' | 'ended';
type StepState = Entry['state'];

/** No step has such a name. */
const COMPENSATION_PREFIX = 'flotilla:undo ';

/** The states of sagas and steps whose stored spelling differs. */
const spellings: readonly (readonly [state: SagaState | StepState, stored: string])[] = [
	['compensating', 'undoing'],
	['failed', 'blocked'],
	['rejected', 'refused'],
	['compensated', 'undone'],
];

/** The value of `flotilla_sagas.outcome` for a saga that has completed. */
export const completedOutcome = 'answered';

/** The value of `flotilla_sagas.state` or `flotilla_saga_steps.state`. */
export function storedState(state: SagaState | StepState): string {
	return spellings.find(([one]) => one === state)?.[1] ?? state;
}

/** Reads a value of `flotilla_sagas.state`. */
export function sagaStateOf(value: unknown): SagaState {
	return stateOf(value) as SagaState;
}

/** Reads a value of `flotilla_saga_steps.state`. */
export function stepStateOf(value: unknown): StepState {
	return stateOf(value) as StepState;
}

function stateOf(value: unknown): unknown {
	return spellings.find(([, stored]) => stored === value)?.[0] ?? value;
}

/** Identifies the compensation of a step. The idempotency keys of its calls are derived from this string. */
export function compensationOf(step: string): string {
	return `${COMPENSATION_PREFIX}${step}`;
}

/** The public name of a step or its compensation: `charge`, or `charge compensate`. */
export function partNameOf(part: string): string {
	return withSuffix(part, 'compensate');
}

/** The name from which a journal of an earlier release derives the idempotency keys of a part. */
export function earlierNameOf(part: string): string {
	return withSuffix(part, 'undo');
}

function withSuffix(part: string, suffix: string): string {
	if (!part.startsWith(COMPENSATION_PREFIX)) return part;
	return `${part.slice(COMPENSATION_PREFIX.length)} ${suffix}`;
}
