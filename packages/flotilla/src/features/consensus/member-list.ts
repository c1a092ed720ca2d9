import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Address } from '../../host/network.ts';
import type { MemberOptions } from './replica.ts';

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function checkMembers(
	{ member, members }: Pick<MemberOptions, 'member' | 'members'>,
	sizes: readonly number[] = [3, 5, 7],
): void {
	const names = Object.keys(members);
	if (!sizes.includes(names.length)) {
		const allowed = `${sizes.slice(0, -1).join(', ')} or ${sizes.at(-1)}`;
		reject(
			`A group needs ${allowed} members, but the list has ${names.length}: ${names.join(', ')}`,
		);
	}
	if (!names.includes(member)) reject(`'${member}' is not among the members ${names.join(', ')}`);
	for (const [name, address] of Object.entries(members)) {
		if (!/^[\w-]{1,63}$/.test(name)) {
			reject(`The name of the member '${name}' must have 1 to 63 letters, digits, '-' or '_'`);
		}
		parseAddress(address);
		const first = names.find((other) => members[other] === address);
		if (first !== name) reject(`The members ${first} and ${name} have one address, ${address}`);
	}
}

/** Reads `host:port` or `[::1]:port`. @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function parseAddress(address: string): Address {
	const match = /^(?:([\w.-]+)|\[([\da-f:.]+)\]):(\d+)$/i.exec(address);
	const host = match?.[1] ?? match?.[2];
	const port = Number(match?.[3]);
	if (host !== undefined && port >= 1 && port <= 65_535) return { host, port };
	return reject(`The address '${address}' of a member must be host:port, such as a.internal:7400`);
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `${reason}.`);
}
