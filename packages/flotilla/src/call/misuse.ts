import type { Context } from '../context/context.ts';
import { CallContext } from './call-context.ts';

/**
 * Returns the error for something that code must not do in its place. Between the steps of a saga, the attempt fails even if
 * the code or a library catches the error, because the saga would otherwise complete without that effect.
 */
export function misuse<E extends Error>(context: Context | undefined, error: E): E {
	if (context instanceof CallContext) context.command?.onMisuse?.(error);
	return error;
}

/** The member of a saga's handle behind `mapSagaError`. */
export const errorMapKey: unique symbol = Symbol.for('flotilla.saga.mapError');

/**
 * Lets the adapter of a library replace an error with which the code of a saga fails in this attempt, such as to mark one that
 * each replay would throw again. Declared errors and the errors of steps do not pass through `map`.
 */
export function mapSagaError(s: object, map: (error: unknown) => unknown): void {
	Reflect.get(s, errorMapKey)?.(map);
}
