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
