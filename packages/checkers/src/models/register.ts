import { casRegister } from './cas-register.ts';
import type { Model, Value } from './model.ts';

/** An operation on a register. */
export type RegisterInput =
	{ readonly kind: 'read' } | { readonly kind: 'write'; readonly value: Value };

/** The value that a read returned; null for a write. */
export type RegisterOutput = Value;

/** A single value that is read and written as a whole. */
export function register(initial: Value = null): Model<Value, RegisterInput, RegisterOutput> {
	return { ...casRegister(initial), name: 'register' };
}
