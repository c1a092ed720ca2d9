import { hex } from '../context/hex.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Cryptography } from '../host/cryptography.ts';
import { hostLimits } from '../host/limits.ts';
import type { Address } from '../host/network.ts';
import { type Fields, fieldsOf, optional, text, texts, whole } from './fields.ts';
import { malformed } from './frame.ts';

/** The protocol versions that an instance supports. */
export interface WireVersions {
	/** The highest version. */
	readonly wire: number;
	/** The lowest version. Default: the same as `wire`. */
	readonly wireMin?: number | undefined;
}

/** The versions that this release supports. */
export const wireVersions: WireVersions = { wire: 2 };

/** The first frame of a connection, from the listener. */
export interface Greeting extends WireVersions {
	readonly instance: string;
	/** A new random value, 64 hexadecimal digits. */
	readonly nonce: string;
}

/** The connector's response to a greeting. Its `wire` is the version that both will use. */
export interface Hello {
	readonly wire: number;
	readonly instance: string;
	readonly nonce: string;
	/** The services of the instance, with their major versions: `orders@1`. */
	readonly serves: readonly string[];
	/** One for each token of the instance. */
	readonly proofs: readonly string[];
}

/** The listener's response to a hello. Requests may begin after it. */
export interface Welcome {
	/** The services of the instance, by name and with their major versions: `orders`, `orders@1`. */
	readonly serves: readonly string[];
	readonly proof: string | undefined;
}

/**
 * The highest version that both sides support.
 *
 * @throws {FlotillaError} `FLOTILLA_CONNECTION_FAILED`: there is no common version.
 */
export function agreedVersion(theirs: WireVersions, ours: WireVersions = wireVersions): number {
	const highest = Math.min(theirs.wire, ours.wire);
	const lowest = Math.max(theirs.wireMin ?? theirs.wire, ours.wireMin ?? ours.wire);
	if (highest >= lowest) return highest;
	const message = `The other side supports ${versionsOf(theirs)} of the protocol, this side ${versionsOf(ours)}, so they exchange no calls or events. Upgrade the older one.`;
	throw new FlotillaError('FLOTILLA_CONNECTION_FAILED', message);
}

function versionsOf({ wire, wireMin = wire }: WireVersions): string {
	return wireMin === wire ? `version ${wire}` : `versions ${wireMin} to ${wire}`;
}

/** 32 random bytes as hexadecimal digits. They make each proof valid only once. */
export function freshNonce(crypto: Cryptography): string {
	return hex(crypto.randomBytes(32));
}

/** The values of a handshake that a proof covers. */
export interface HandshakeValues {
	/** The highest version of the listener, so that nobody in between can lower it unnoticed. */
	readonly offered: number;
	/** The version that the connector chose. */
	readonly wire: number;
	/** The nonce of the listener. */
	readonly server: string;
	/** The nonce of the connector. */
	readonly client: string;
	/** The addresses of the listener and of the connector. */
	readonly ends?: readonly (Address | undefined)[];
}

/**
 * Begins a generated token. Its proofs also cover the addresses of the connection, so that an attacker on the port of a
 * dead instance cannot relay them. Other tokens must pass through address translation.
 */
export const loopbackTokenPrefix = 'flotilla-loopback-';

/**
 * Proves knowledge of the fleet token without sending it: an HMAC over the handshake. It contains the role,
 * so that a proof cannot be sent back to its author.
 */
export function proofOf(
	role: 'client' | 'server',
	token: string,
	{ offered, wire, server, client, ends = [] }: HandshakeValues,
	crypto: Cryptography,
): string {
	const key = new TextEncoder().encode(token);
	const bound = token.startsWith(loopbackTokenPrefix) ? ends : [];
	const words = [
		offered,
		wire,
		role,
		server,
		client,
		...bound.flatMap((end) => [end?.host, end?.port]),
	];
	// The prefix is an input of the proof.
	return hex(crypto.hmac(key, `flotilla fabric ${words.join(' ')}`));
}

/** The fields of a hello for these proofs. A listener that ignores `otherProofs` has the oldest token, which is the last. */
export function proofFields(proofs: readonly string[]): object {
	return { proof: proofs.at(-1), otherProofs: proofs.length > 1 ? proofs.slice(0, -1) : undefined };
}

/** Whether `proof` is one of `proofs`. Compares in constant time. */
export function isAmong(proofs: readonly string[], proof: string, crypto: Cryptography): boolean {
	return proofs.some((one) => crypto.equal(crypto.digest(one), crypto.digest(proof)));
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeGreeting(body: Uint8Array): Greeting {
	const fields = fieldsOf(body);
	const wireMin = optional(fields, 'wireMin', whole);
	return { wire: whole(fields, 'wire'), wireMin, ...identityOf(fields) };
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`, `FLOTILLA_CONNECTION_FAILED` */
export function decodeHello(body: Uint8Array): Hello {
	const fields = fieldsOf(body);
	return {
		wire: agreedVersion({ wire: whole(fields, 'wire') }, wireVersions),
		...identityOf(fields),
		serves: optional(fields, 'serves', texts) ?? [],
		proofs: proofsOf(fields),
	};
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeWelcome(body: Uint8Array): Welcome {
	const fields = fieldsOf(body);
	return { serves: texts(fields, 'serves'), proof: optional(fields, 'proof', text) };
}

function proofsOf(fields: Fields): readonly string[] {
	const others = optional(fields, 'otherProofs', texts) ?? [];
	if (others.length >= hostLimits.tokensInList) throw malformed("'otherProofs' is too long");
	return others.concat(optional(fields, 'proof', text) ?? []);
}

function identityOf(fields: Fields): { readonly instance: string; readonly nonce: string } {
	const nonce = text(fields, 'nonce');
	if (!/^[0-9a-f]{64}$/.test(nonce)) throw malformed("'nonce' is not 64 hexadecimal digits");
	return { instance: text(fields, 'instance').slice(0, instanceNameLength), nonce };
}

const instanceNameLength = 100;
