// A step has two parts, itself and its compensation. Idempotency keys are derived from their names, which therefore never change.

/** No step has such a name. */
const COMPENSATION_PREFIX = 'flotilla:undo ';

/** Identifies the compensation of a step. The idempotency keys of its calls are derived from this string. */
export function compensationOf(step: string): string {
	return `${COMPENSATION_PREFIX}${step}`;
}

/** The public name of a step or its compensation: `charge`, or `charge compensate`. */
export function partNameOf(part: string): string {
	return withSuffix(part, 'compensate');
}

/** The name from which a journal with the number 0 derives the idempotency keys of a part. */
export function earlierNameOf(part: string): string {
	return withSuffix(part, 'undo');
}

function withSuffix(part: string, suffix: string): string {
	if (!part.startsWith(COMPENSATION_PREFIX)) return part;
	return `${part.slice(COMPENSATION_PREFIX.length)} ${suffix}`;
}
