import type { Contract } from '../contract/contract.ts';
import { throwInvalidContract } from '../contract/invalid-contract.ts';
import { problemOfUpcasters } from '../contract/upcast.ts';

/** Rejects a contract whose upcasters a service cannot run. */
export function checkUpcasters({ events, operations }: Contract): void {
	for (const member of [...events.values(), ...operations.values()]) {
		const lacksInput = 'input' in member && member.input === undefined;
		const problem =
			lacksInput && member.upcasters.length > 0
				? 'it has `from` but no input'
				: problemOfUpcasters(member);
		if (problem !== undefined) throwInvalidContract(`${member.address} is invalid: ${problem}.`);
	}
}
