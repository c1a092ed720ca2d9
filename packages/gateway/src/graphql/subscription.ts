import { argumentsOf, execute, type Outcome } from './execution.ts';
import type { BoundOperation } from './operation-plan.ts';
import type { RequestCalls } from './request-calls.ts';
import type { FieldPlan } from './selection-plan.ts';

/**
 * Opens the stream of a subscription, and runs the operation for each of its values. Resolves to a single outcome if the
 * stream fails at once.
 *
 * @param newCalls Each event has its own cost, and resolves its links again.
 */
export async function subscribe(
	operation: BoundOperation,
	newCalls: () => RequestCalls,
): Promise<Outcome | AsyncIterableIterator<Outcome>> {
	// The validation allows exactly one field.
	const field = operation.root.fields[0] as FieldPlan;
	let values: AsyncIterableIterator<unknown>;
	try {
		const given = argumentsOf(field, operation);
		const opened = field.definition.subscribe?.(undefined, given, newCalls(), field.info);
		values = (await opened) as AsyncIterableIterator<unknown>;
	} catch (cause) {
		return { failures: [{ cause, nodes: field.nodes, path: [field.key] }] };
	}
	// The `return` of a generator would wait for the next value.
	const outcomes: AsyncIterableIterator<Outcome> = {
		next: async () => {
			const next = await values.next();
			return next.done ? next : { value: await execute(operation, newCalls(), next.value) };
		},
		return: async () => {
			await values.return?.();
			return { done: true, value: undefined };
		},
		[Symbol.asyncIterator]: () => outcomes,
	};
	return outcomes;
}
