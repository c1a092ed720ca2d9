// Scenarios run without a check of their types, and most wrong arguments would make a step do nothing.
import { inspect } from 'node:util';

/**
 * @param method A member of `World` or `FaultsByHand`.
 * @param expected Such as `a function`.
 * @throws {TypeError} The value is not valid.
 */
export function requireArgument(
	method: string,
	expected: string,
	value: unknown,
	isValid: boolean,
): void {
	if (isValid) return;
	const shown = inspect(value, { depth: 0, breakLength: Infinity, maxStringLength: 40 });
	throw new TypeError(`'${method}' takes ${expected}, not ${shown}.`);
}

/** @throws {TypeError} One of the values is not a list. */
export function requireMachineLists(method: string, ...lists: readonly unknown[]): void {
	for (const list of lists) requireArgument(method, 'lists of machines', list, Array.isArray(list));
}

/** @throws {TypeError} The shard is none of those. */
export function requireShard(shard: number, all: readonly number[]): void {
	if (!all.includes(shard))
		throw new TypeError(`There is no shard ${shard}. There are: ${all.join(', ')}.`);
}
