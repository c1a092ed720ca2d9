import { withCauses } from './error-text.ts';
import { isFlotillaError } from './flotilla-error.ts';

/** An external API or a step of a saga has had an effect that nothing deduplicates, and would have it again. */
export function mustNotRepeat(error: unknown): boolean {
	return withCauses(error).some(
		(one) => isFlotillaError(one) && one.details.mustNotRepeat === true,
	);
}
