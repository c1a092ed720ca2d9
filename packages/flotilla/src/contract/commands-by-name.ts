import type { Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';

/** Commands by their names. */
export type CommandTable = Readonly<Record<string, Operation>>;

export function commandsByName({ operations }: Contract): CommandTable {
	return Object.fromEntries([...operations].filter(([, { kind }]) => kind === 'command'));
}

/** The commands of the needed services: by the name in `needs`, and then by their own names. */
export function commandsByNeed(
	needs: Readonly<Record<string, Contract>>,
): Readonly<Record<string, CommandTable>> {
	return Object.fromEntries(
		Object.entries(needs).map(([need, contract]) => [need, commandsByName(contract)]),
	);
}
