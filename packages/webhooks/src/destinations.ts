import { isIP } from 'node:net';
import ipaddr from 'ipaddr.js';

type Address = ipaddr.IPv4 | ipaddr.IPv6;

const globalUnicast = ipaddr.parseCIDR('2000::/3');
const nat64 = ipaddr.parseCIDR('64:ff9b::/96');
/** Azure serves each machine its platform's API at this address of a public range. */
const azurePlatform = '168.63.129.16';

/** The exceptions to the rule that requests go only to public addresses, over TLS. */
export interface Exceptions {
	/** In CIDR notation. */
	readonly allowedNetworks: readonly string[];
	readonly allowHttp: boolean;
}

/** Decides where a request may go. It opens no socket and resolves no name. */
export class Destinations {
	readonly #networks: readonly [Address, number][];
	readonly #allowHttp: boolean;

	constructor({ allowedNetworks, allowHttp }: Exceptions) {
		this.#networks = allowedNetworks.map((network) => ipaddr.parseCIDR(network));
		this.#allowHttp = allowHttp;
	}

	allows(ip: string): boolean {
		if (isIP(ip) === 0 || !ipaddr.isValid(ip)) return false;
		const address = ipaddr.process(ip);
		return isPublic(address) || this.#networks.some((network) => isIn(address, network));
	}

	/** Says why a URL is rejected. A name that passes may still resolve to addresses that `allows` rejects. */
	problemOf(text: string): string | undefined {
		const url = URL.parse(text);
		if (url === null) return 'The URL is malformed.';
		if (url.protocol !== 'https:' && !(url.protocol === 'http:' && this.#allowHttp)) {
			return `The URL must begin with https://${this.#allowHttp ? ' or http://' : ''}.`;
		}
		if (url.username !== '' || url.password !== '') return 'The URL must not contain credentials.';
		if (url.port === '0') return 'The port must not be 0.';
		// The parser has rewritten other spellings of an address, such as 0x7f.1, as the usual one.
		const known = knownAddressesOf(url.hostname.replace(/^\[|\]$/g, ''));
		if (known === undefined || known.some((ip) => this.allows(ip))) return undefined;
		return 'The URL must have a public address.';
	}
}

/** The addresses of a host that needs no DNS: an address, or a name of the loopback interface (RFC 6761, section 6.3). */
export function knownAddressesOf(host: string): readonly string[] | undefined {
	if (isIP(host) !== 0) return [host];
	return /(?:^|\.)localhost\.?$/.test(host) ? ['127.0.0.1', '::1'] : undefined;
}

function isIn(address: Address, network: [Address, number]): boolean {
	return address.kind() === network[0].kind() && address.match(network);
}

function isPublic(address: Address): boolean {
	if (address.kind() === 'ipv4') {
		return address.range() === 'unicast' && address.toString() !== azurePlatform;
	}
	// A network without IPv4 reaches the address in the last four bytes this way.
	if (isIn(address, nat64)) return isPublic(ipaddr.fromByteArray(address.toByteArray().slice(12)));
	return address.range() === 'unicast' && isIn(address, globalUnicast);
}
