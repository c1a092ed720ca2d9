import { lookup } from 'node:dns/promises';
import { setTimeout } from 'node:timers/promises';
import { FlotillaError } from 'flotilla';
import { addressOf, formatAddress } from '../config/address.ts';

/** A name server that is down must not hide the processes that need no lookup. */
const LOOKUP_MS = 2_000;

/**
 * Returns `IP:PORT` for each address of the host in `HOST:PORT`, such as the pods of a headless Service. A URL stays as it is.
 *
 * @throws {FlotillaError} `FLOTILLA_CONNECTION_FAILED`
 */
export async function lookUp(name: string): Promise<readonly string[]> {
	const given = addressOf(name);
	if (given === undefined) return [name];
	const found = await Promise.race([
		lookup(given.host, { all: true }).catch(({ message }: Error) => message),
		setTimeout(LOOKUP_MS, `no response within ${LOOKUP_MS} ms`, { ref: false }),
	]);
	if (typeof found === 'string') {
		throw new FlotillaError('FLOTILLA_CONNECTION_FAILED', `${name} cannot be resolved: ${found}.`);
	}
	return found.map(({ address }) => formatAddress({ host: address, port: given.port }));
}

/** Looks up several names. A machine with addresses of both families counts once, by that of IPv4. */
export async function lookUpEach(names: readonly string[]): Promise<readonly string[]> {
	// The request to a name without an address fails too, and so reports it.
	const lists = await Promise.all(names.map((name) => lookUp(name).catch(() => [name])));
	return lists.flatMap((all) => {
		const ipv4 = all.filter((address) => !address.startsWith('['));
		return ipv4.length > 0 ? ipv4 : all;
	});
}
