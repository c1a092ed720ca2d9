import type { Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';
import type { CommandDefinition } from './definition.ts';

/** An operation as its author wrote it. `contract()` does not compile the keys that pages never need. */
export function definitionOf(
	{ definition }: Contract,
	{ kind, name }: Operation,
): CommandDefinition {
	return (kind === 'query' ? definition.queries : definition.commands)?.[name] ?? {};
}
