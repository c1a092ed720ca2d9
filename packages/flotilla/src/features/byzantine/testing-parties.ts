import { NodeCryptography } from '../../node/cryptography.ts';
import { freeAddresses } from '../consensus/testing-group.ts';
import type { StateMachineSettings } from './definition.ts';

/** Makes keys and addresses for a, b, c and d. Returns the settings of each. */
export async function parties(): Promise<(member: string) => StateMachineSettings> {
	const all = Object.entries(await freeAddresses([...'abcd'])).map(([name, address]) => ({
		name,
		address,
		...new NodeCryptography().generateKeyPair().privateKey,
	}));
	const members = Object.fromEntries(
		all.map(({ name, address, x }) => [name, { address, publicKey: x }]),
	);
	return (member) => {
		const privateKey = all.find(({ name }) => name === member)?.d ?? '';
		return { member, members, privateKey, token: 'the token of this test' };
	};
}
