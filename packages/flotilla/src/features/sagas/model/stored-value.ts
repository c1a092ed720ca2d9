import { DeclaredError, isDeclaredError } from '../../../contract/declared-error.ts';
import { textProblem } from '../../../contract/json-value.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Limits } from '../../../limits.ts';

/**
 * The result of a step as JSON text; empty for `undefined`. Declared errors in it are kept, because clients return
 * them: `call.payments.try.charge(…)`.
 *
 * @throws {TypeError} JSON would change the value, which would then differ after a crash.
 */
export function storedValue(value: unknown, limits: Limits): string {
	const text = JSON.stringify(value, losslessReplacer) ?? '';
	if (text.length <= limits.sagaValueLength) return text;
	const problem = `it has ${text.length} characters as JSON, more than ${limits.sagaValueLength} (limit 'sagaValueLength')`;
	// Each retry would make the same value, while the caller of the saga waits.
	const details = { mustNotRepeat: true };
	const cause = new FlotillaError('FLOTILLA_OUTPUT_INVALID', 'A value is too long.', { details });
	throw new TypeError(problem, { cause });
}

export function readValue(text: string): unknown {
	if (text === '') return undefined;
	// A reviver makes parsing several times as slow. `JSON.stringify` has written the text, so the brand has no escapes.
	if (!text.includes('"~flotilla"')) return JSON.parse(text);
	return JSON.parse(text, (_, value) =>
		isDeclaredError(value) ? new DeclaredError(value.operation, value.code, value.data) : value,
	);
}

/** A replacer that rejects instead of replacing. */
function losslessReplacer(this: unknown, key: string, value: unknown): unknown {
	const problem = problemOf((this as Record<string, unknown>)[key]);
	if (problem === undefined) return value;
	throw new TypeError(`${key === '' ? 'it' : `'${key}'`} is ${problem}, which is not JSON`);
}

function problemOf(value: unknown): string | undefined {
	if (typeof value === 'string') return textProblem(value);
	if (typeof value === 'number') return Number.isFinite(value) ? undefined : `${value}`;
	if (typeof value === 'function' || typeof value === 'symbol' || typeof value === 'bigint') {
		return `a ${typeof value}`;
	}
	if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
	if (isDeclaredError(value)) return undefined;
	const prototype: unknown = Object.getPrototypeOf(value);
	// Not compared with `Object.prototype`, because another realm has its own.
	const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
	return isPlain ? undefined : `an instance of ${value.constructor?.name ?? 'a class'}`;
}
