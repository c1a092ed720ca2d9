import { randomBytes } from 'node:crypto';
import { BlockList, isIPv6 } from 'node:net';
import { bearerToken, granting, type Verifier } from '@flotilla/gateway';
import { DEVELOPER_TOKEN_FILE } from '@flotilla/server/cli';
import { scopesOf } from 'flotilla/internal';
import { type Fleet, readWhole, writeWhole } from 'flotilla/run';

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** Whether only this machine can reach an address. */
export function isLoopback(address: string): boolean {
	return loopback.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}

/**
 * Accepts the developer token, which has every scope, in every organization. It stays the same across restarts. Its file
 * is in the data directory, and only its owner can read it.
 *
 * @param data The data directory, locked by this process.
 */
export async function developer(fleet: Fleet, data: string): Promise<Verifier> {
	const { disk } = fleet.host;
	const kept = (await readWhole(disk, data, DEVELOPER_TOKEN_FILE))?.trim() ?? '';
	const token = /^[A-Za-z0-9_-]{43}$/.test(kept) ? kept : randomBytes(32).toString('base64url');
	if (token !== kept) await writeWhole(disk, data, DEVELOPER_TOKEN_FILE, `${token}\n`, 0o600);
	const verify = bearerToken({
		token,
		principal: { subject: 'developer', issuer: 'flotilla dev', scopes: allScopesOf(fleet) },
	});
	return granting({ tenants: 'all', scopes: 'all' }, async (given, request) => {
		const principal = await verify(given, request);
		const tenant = principal && (await request?.namedTenant());
		return principal && tenant ? { ...principal, tenant } : principal;
	});
}

/** Returns all scopes that the operations of the app require. */
function allScopesOf({ contracts }: Fleet): readonly string[] {
	const wanted = contracts.flatMap(({ operations }) =>
		[...operations.values()].flatMap(({ auth }) => scopesOf(auth)),
	);
	return [...new Set(wanted)].toSorted();
}
