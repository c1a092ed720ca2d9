import { isIP } from 'node:net';
import type { Address } from 'flotilla/run';

/** Parses `0.0.0.0:9090` or `[::1]:9090`. Returns `undefined` for a malformed string. */
export function addressOf(given: string | Address): Address | undefined {
	if (typeof given !== 'string') return given;
	const [, bracketed, host = bracketed, port] =
		/^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(given) ?? [];
	if (host === undefined || Number(port) > 65_535) return undefined;
	return { host, port: Number(port) };
}

export function formatAddress({ host, port }: Address): string {
	return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Whether a string is an IP address, or a subnet such as `10.0.0.0/8`. */
export function isSubnet(text: string): boolean {
	const [, address = '', bits = '0'] = /^([\da-f.:]+)(?:\/(\d+))?$/i.exec(text) ?? [];
	const version = isIP(address);
	return version !== 0 && Number(bits) <= (version === 4 ? 32 : 128);
}
