import { BlockList, isIP, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { RequestHead } from '@flotilla/http';
import { throwInvalidOptions } from './rejections.ts';

/** The origin of a request, according to the headers `X-Forwarded-For`, `-Proto` and `-Host`. */
export interface ForwardedFrom {
	readonly address: string;
	readonly protocol: string;
	readonly host: string;
}

/** Loopback, private, shared (RFC 6598) and link-local addresses: the places of a proxy in front of the gateway. */
const PRIVATE = subnetsOf([
	'127.0.0.0/8',
	'10.0.0.0/8',
	'172.16.0.0/12',
	'192.168.0.0/16',
	'100.64.0.0/10',
	'169.254.0.0/16',
	'::1',
	'fc00::/7',
	'fe80::/10',
]);

/**
 * Finds out from which address a request comes. Behind a proxy that is the last address in
 * `X-Forwarded-For` that is no trusted proxy: everything before it may be invented.
 */
export class ClientAddresses {
	readonly #proxies: BlockList;
	readonly #hasProxies: boolean;
	#onUntrustedProxy: ((address: string) => void) | undefined;

	/**
	 * @param proxies Addresses and subnets, such as `10.0.0.0/8`.
	 * @param onUntrustedProxy Called once, for the first other private address that forwards for a client.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
	 */
	constructor(proxies: readonly string[], onUntrustedProxy?: (address: string) => void) {
		this.#proxies = subnetsOf(proxies);
		this.#hasProxies = proxies.length > 0;
		this.#onUntrustedProxy = onUntrustedProxy;
	}

	/** The address from which a request comes; for IPv6 its network, because a user may have all of it. */
	of(request: RequestHead): string {
		return network(this.#addressOf(request));
	}

	/** The client as servers behind the gateway have to know it. A trusted proxy says which protocol and host it used. */
	clientOf(request: RequestHead): ForwardedFrom {
		const { socket, headers } = request;
		const isBehind = this.#isProxy(plain(socket.remoteAddress ?? ''));
		const protocol = isBehind ? headers['x-forwarded-proto'] : undefined;
		const isEncrypted = (socket as TLSSocket).encrypted === true;
		return {
			address: this.#addressOf(request),
			protocol: /^https?$/.test(String(protocol))
				? String(protocol)
				: isEncrypted
					? 'https'
					: 'http',
			host: this.hostOf(request),
		};
	}

	/** The host that the client has called. */
	hostOf({ socket, headers }: RequestHead): string {
		const host = headers['x-forwarded-host'];
		const isForwarded =
			typeof host === 'string' && this.#isProxy(plain(socket.remoteAddress ?? ''));
		return isForwarded ? host : (headers.host ?? '');
	}

	#addressOf({ socket, headers }: RequestHead): string {
		let address = plain(socket.remoteAddress ?? '');
		if (headers['x-forwarded-for'] === undefined) return address;
		const forwarded = String(headers['x-forwarded-for']).split(',');
		while (this.#isProxy(address)) {
			const next = plain(forwarded.pop()?.trim() ?? '');
			if (isIP(next) === 0) return address;
			address = next;
		}
		if (forwarded.length > 0 && this.#onUntrustedProxy && contains(PRIVATE, address)) {
			this.#onUntrustedProxy(address);
			this.#onUntrustedProxy = undefined;
		}
		return address;
	}

	/** The same for a connection; `undefined` for that of a proxy, which brings the requests of many clients. */
	ofConnection({ remoteAddress = '' }: Socket): string | undefined {
		const address = plain(remoteAddress);
		return this.#isProxy(address) ? undefined : network(address);
	}

	#isProxy(address: string): boolean {
		return this.#hasProxies && contains(this.#proxies, address);
	}
}

function subnetsOf(entries: readonly string[]): BlockList {
	const subnets = new BlockList();
	for (const entry of entries) {
		// An empty prefix length must not count as 0, which would trust every address.
		const [, address = '', bits] = /^([^/]+)(?:\/(\d+))?$/.exec(entry) ?? [];
		try {
			if (bits === undefined) subnets.addAddress(address, familyOf(address));
			else subnets.addSubnet(address, Number(bits), familyOf(address));
		} catch (cause) {
			throwInvalidOptions(`'${entry}' in trustedProxies is no address or subnet`, cause);
		}
	}
	return subnets;
}

function contains(subnets: BlockList, address: string): boolean {
	return subnets.check(address, familyOf(address));
}

/** The first `isIP` of an IPv6 address compiles a pattern, which would take 10 ms of every start. */
function familyOf(address: string): 'ipv4' | 'ipv6' {
	return address.includes(':') ? 'ipv6' : 'ipv4';
}

/** An IPv4 address stays as it is, also in its IPv6 form. */
function plain(address: string): string {
	return address.startsWith('::') ? address.replace(/^::ffff:(?=\d+\.)/i, '') : address;
}

/** The first 64 bits of an IPv6 address: `2001:db8:0:1::/64`. */
function network(address: string): string {
	if (!address.includes(':')) return address;
	const [left = '', right] = address.split('::');
	const groups = left === '' ? [] : left.split(':');
	if (right !== undefined) {
		const last = right === '' ? [] : right.split(':');
		while (groups.length + last.length < 8) groups.push('0');
		groups.push(...last);
	}
	return `${groups.slice(0, 4).join(':')}::/64`;
}
