import type { SagaTimeline } from '../../service/saga.ts';

// Rows and idempotency keys spell compensation as "undo". Stored data keeps that spelling; users never see it.

const COMPENSATION_SUFFIX = ' undo';

/** The public name of a value of `flotilla_sagas.state`. */
export function sagaStateOf(stored: unknown): SagaTimeline['state'] {
	return stored === 'undoing' ? 'compensating' : (stored as SagaTimeline['state']);
}

/** The public name of a value of `flotilla_saga_steps.state`. */
export function stepStateOf(stored: unknown): SagaTimeline['steps'][number]['state'] {
	return stored === 'undone' ? 'compensated' : (stored as SagaTimeline['steps'][number]['state']);
}

/** Identifies the compensation of a step. The idempotency keys of its calls are derived from this string. */
export function compensationOf(step: string): string {
	return `${step}${COMPENSATION_SUFFIX}`;
}

/** The public name of a step or its compensation: `charge`, or `charge compensate`. */
export function partNameOf(part: string): string {
	if (!part.endsWith(COMPENSATION_SUFFIX)) return part;
	return `${part.slice(0, -COMPENSATION_SUFFIX.length)} compensate`;
}
