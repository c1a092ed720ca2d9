import type { Operation } from '../history/operation.ts';
import type { Value } from './model.ts';

/** How much of a long string is shown: its beginning and usually its end. */
const SHOWN_BEGINNING = 16;
const SHOWN_END = 40;

/** Formats a value: `nil` for no value, strings in quotes. */
export function showValue(value: Value | undefined): string {
	if (value === null || value === undefined) return 'nil';
	if (typeof value !== 'string') return String(value);
	if (value.length <= SHOWN_BEGINNING + SHOWN_END) return JSON.stringify(value);
	return JSON.stringify(`${value.slice(0, SHOWN_BEGINNING)}…${value.slice(-SHOWN_END)}`);
}

/** Formats a call with its output: `write 3`, `read → 3`, `write 3 → ?`. */
export function showCall(
	call: string,
	{ outcome }: Pick<Operation, 'outcome'>,
	result?: string,
): string {
	if (outcome === 'unknown') return `${call} → ?`;
	if (outcome === 'failed') return `${call} (failed)`;
	return result === undefined ? call : `${call} → ${result}`;
}
