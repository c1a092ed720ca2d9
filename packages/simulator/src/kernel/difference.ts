import { type InspectOptions, inspect } from 'node:util';
import { truncated } from './truncated.ts';

interface Difference {
	readonly message: unknown;
	readonly actual: unknown;
	readonly expected: unknown;
}

/** The maximum length of a value in a message. */
const VALUE_LENGTH_MAX = 1_000;
/** How much of the text around a difference a long value keeps. */
const CONTEXT_LENGTH = 100;
const ITEMS_SHOWN = 3;
/** The limits of `inspect` would cut off a difference. */
const WHOLE = { depth: 16, maxStringLength: null, maxArrayLength: null } as const;

/** Like `inspect`. Rows have no prototype, which does not matter to readers. */
export function inspectRows(value: unknown, options: InspectOptions): string {
	return inspect(value, options).replaceAll('[Object: null prototype] ', '');
}

/** Whether an assertion of Node compared two values. */
export function isDifference(error: object): error is Difference {
	const { operator } = error as { readonly operator?: unknown };
	return typeof operator === 'string' && /^(?:deep)?(?:strict)?equal$/i.test(operator);
}

/**
 * Formats the difference between two values. Node's own format depends on whether its process
 * started with colours, and the message is part of the hash.
 */
export function differenceText({ message, actual, expected }: Difference): string {
	const [first] = String(message).split('\n', 1);
	// A story follows the ids in the message, so it must not have those of correct rows.
	const items =
		Array.isArray(actual) && Array.isArray(expected) ? unmatchedItems(actual, expected) : [];
	if (items.length > 0) return [first, ...items].join('\n');
	const whole = [actual, expected].map(textOf);
	const [left, right] = whole.every(({ length }) => length <= VALUE_LENGTH_MAX)
		? whole
		: fromDifference(lineOf(actual), lineOf(expected));
	return `${first}\nactual:   ${left}\nexpected: ${right}`;
}

function textOf(value: unknown): string {
	return inspectRows(value, { ...WHOLE, breakLength: 100 });
}

/** Has sorted keys and no layout, so that two lines first differ where their values do. */
function lineOf(value: unknown): string {
	return inspectRows(value, { ...WHOLE, breakLength: Infinity, compact: true, sorted: true });
}

/** Shortens two texts, and keeps the place where they first differ. */
function fromDifference(left: string, right: string): readonly string[] {
	let common = 0;
	while (common < left.length && left[common] === right[common]) common++;
	const start = common < VALUE_LENGTH_MAX - CONTEXT_LENGTH ? 0 : common - CONTEXT_LENGTH;
	return [left, right].map((text) =>
		truncated(start === 0 ? text : `…${text.slice(start)}`, VALUE_LENGTH_MAX),
	);
}

/** Returns a line for each of the first items that only one list has. None if the lists differ only in their order. */
function unmatchedItems(actual: readonly unknown[], expected: readonly unknown[]): string[] {
	const [left, right] = [actual.map(lineOf), expected.map(lineOf)];
	const [surplus, missing] = [without(left, right), without(right, left)];
	return [
		...linesOf('only in actual:  ', surplus, missing),
		...linesOf('only in expected:', missing, surplus),
	];
}

/** Each of the others removes one equal item, so that a duplicate remains. */
function without(items: readonly string[], others: readonly string[]): readonly string[] {
	const unused = Map.groupBy(others, (item) => item);
	return items.filter((item) => unused.get(item)?.pop() === undefined);
}

/** @param others The unmatched items of the other list. The one at the same place is often nearly equal. */
function linesOf(label: string, items: readonly string[], others: readonly string[]): string[] {
	const lines = items
		.slice(0, ITEMS_SHOWN)
		.map((item, index) => `${label} ${fromDifference(item, others[index] ?? '')[0]}`);
	return items.length > ITEMS_SHOWN ? [...lines, `and ${items.length - ITEMS_SHOWN} more`] : lines;
}
