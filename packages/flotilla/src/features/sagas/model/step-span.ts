import { isDeclaredError } from '../../../contract/declared-error.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import { telemetryLimits } from '../../../telemetry/limits.ts';
import type { SpanShape } from '../../../telemetry/spans.ts';
import { partNameOf } from './step-parts.ts';

interface Step {
	readonly saga: string;
	readonly service: string;
	/** The name of the step, or the result of `compensationOf`. */
	readonly part: string;
}

/** Describes one attempt of a step of a saga as a span. */
export function stepShape(
	{ saga, service, part }: Step,
	failure: { readonly error: unknown } | undefined,
): SpanShape {
	const attributes = { 'flotilla.saga.id': saga };
	const shape = {
		name: `step ${partNameOf(part)}`,
		kind: 'internal',
		service,
		outcome: 'ok',
		attributes,
	} as const;
	if (failure === undefined) return shape;
	const { error } = failure;
	const message = error instanceof Error ? error.message : '';
	return {
		...shape,
		outcome:
			isDeclaredError(error) || isFlotillaError(error) ? error.code : 'FLOTILLA_HANDLER_FAILED',
		attributes: {
			...attributes,
			'error.message': message.slice(0, telemetryLimits.spanErrorLength),
		},
	};
}
