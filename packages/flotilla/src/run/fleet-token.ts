import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { TransportOptions } from '../transport/discovery/peers.ts';
import { freshNonce, loopbackTokenPrefix } from '../transport/handshake.ts';
import { hasCredentials, isLoopback } from '../transport/trust.ts';

const fileName = 'fleet-token';

/**
 * Gives a transport without credentials the token that all processes of this user on this machine share. It is
 * made once for each app. Without it, every other user of the machine could call services and forge events.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: other machines are to connect, or the user has no directory
 *   for the token. Or an error of the disk.
 */
export async function withToken(
	transport: TransportOptions | undefined,
	host: Host,
	app: string,
): Promise<TransportOptions | undefined> {
	if (transport === undefined || hasCredentials(transport)) return transport;
	const { listen } = transport;
	if (listen !== undefined && !isLoopback(listen)) {
		const { host: name, port } = listen;
		reject(`${name}:${port} is not a loopback address, so it needs a fleet token or mutual TLS`);
	}
	if (host.userDirectory === undefined) reject('This user has no home directory for a fleet token');
	return { ...transport, token: await sharedToken(host, `${host.userDirectory}/${app}`) };
}

/**
 * The first line of the token file. Each process that finds none adds one, so that processes that start at
 * the same time agree.
 */
async function sharedToken({ disk, crypto }: Host, directory: string): Promise<string> {
	await disk.makeDirectory(directory);
	await disk.protectDirectory(directory, fileName);
	const file = await disk.open(`${directory}/${fileName}`, { create: true, mode: 0o600 });
	const firstLine = async (): Promise<string | undefined> => {
		const text = new TextDecoder().decode(await file.read(0, await file.sizeBytes()));
		return text.includes('\n') ? text.slice(0, text.indexOf('\n')) : undefined;
	};
	try {
		const known = await firstLine();
		if (known !== undefined) return known;
		await file.append(new TextEncoder().encode(`${loopbackTokenPrefix}${freshNonce(crypto)}\n`));
		await file.sync();
		await disk.syncDirectory(directory);
		return (await firstLine()) as string;
	} finally {
		await file.close();
	}
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `${reason}: set \`transport.token\`.`);
}
