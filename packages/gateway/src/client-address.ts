import type { IncomingMessage } from 'node:http';
import { BlockList, isIP, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { refuseOptions } from './refusals.ts';

/** Where a request comes from, as the headers `X-Forwarded-For`, `-Proto` and `-Host` tell it. */
export interface ForwardedFrom {
	readonly address: string;
	readonly protocol: string;
	readonly host: string;
}

/**
 * Finds out from which address a request comes. Behind a proxy that is the last address in
 * `X-Forwarded-For` that is no trusted proxy: everything before it may be invented.
 */
export class ClientAddresses {
	readonly #proxies = new BlockList();
	readonly #hasProxies: boolean;

	/**
	 * @param proxies Addresses and subnets, such as `10.0.0.0/8`.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
	 */
	constructor(proxies: readonly string[]) {
		this.#hasProxies = proxies.length > 0;
		for (const proxy of proxies) {
			const [address = '', bits] = proxy.split('/');
			const type = isIP(address) === 6 ? 'ipv6' : 'ipv4';
			try {
				if (bits === undefined) this.#proxies.addAddress(address, type);
				else this.#proxies.addSubnet(address, Number(bits), type);
			} catch (cause) {
				refuseOptions(`'${proxy}' in trustedProxies is no address or subnet`, cause);
			}
		}
	}

	/** The address from which a request comes; for IPv6 its network, because a user may have all of it. */
	of(request: IncomingMessage): string {
		return network(this.#addressOf(request));
	}

	/** The client as servers behind the gateway have to know it. A trusted proxy says which protocol and host it used. */
	clientOf(request: IncomingMessage): ForwardedFrom {
		const { socket, headers } = request;
		const isBehind = this.#isProxy(plain(socket.remoteAddress ?? ''));
		const { 'x-forwarded-proto': protocol, 'x-forwarded-host': host } = isBehind ? headers : {};
		const isEncrypted = (socket as TLSSocket).encrypted === true;
		return {
			address: this.#addressOf(request),
			protocol: /^https?$/.test(String(protocol))
				? String(protocol)
				: isEncrypted
					? 'https'
					: 'http',
			host: typeof host === 'string' ? host : (headers.host ?? ''),
		};
	}

	#addressOf({ socket, headers }: IncomingMessage): string {
		let address = plain(socket.remoteAddress ?? '');
		if (headers['x-forwarded-for'] === undefined) return address;
		const forwarded = String(headers['x-forwarded-for']).split(',');
		while (this.#isProxy(address)) {
			const next = plain(forwarded.pop()?.trim() ?? '');
			if (isIP(next) === 0) break;
			address = next;
		}
		return address;
	}

	/** The same for a connection; `undefined` for that of a proxy, which brings the requests of many clients. */
	ofConnection({ remoteAddress = '' }: Socket): string | undefined {
		const address = plain(remoteAddress);
		return this.#isProxy(address) ? undefined : network(address);
	}

	#isProxy(address: string): boolean {
		return this.#hasProxies && this.#proxies.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4');
	}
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
