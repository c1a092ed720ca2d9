// The parts of RSA that draw random numbers (RFC 8017). OpenSSL accepts no randomness from its caller.

import {
	checkPrimeSync,
	constants,
	createHash,
	KeyObject,
	privateEncrypt,
	publicEncrypt,
	type webcrypto,
} from 'node:crypto';
import { runOutside } from '../../kernel/kernel.ts';

type Bytes = (size: number) => Buffer;

/** Returns a private key with the size and the exponent of `model`. */
export function rsaKey(model: webcrypto.CryptoKey, bytes: Bytes): webcrypto.JsonWebKey {
	const { modulusLength, publicExponent } = algorithmOf(model);
	const e = numberOf(publicExponent);
	const p = prime(Math.ceil(modulusLength / 2), e, bytes);
	const q = prime(Math.floor(modulusLength / 2), e, bytes);
	const d = inverse(e, (p - 1n) * (q - 1n)) as bigint;
	const qi = inverse(q, p) as bigint;
	const parts = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi };
	const texts = Object.entries(parts).map(([name, part]) => [name, base64Of(part)]);
	return { kty: 'RSA', ...Object.fromEntries(texts) };
}

/** Signs with RSA-PSS (section 9.1.1). */
export function signPss(key: webcrypto.CryptoKey, data: Uint8Array, salt: Uint8Array): Buffer {
	const { modulusLength, hash } = algorithmOf(key);
	const digest = (...parts: Uint8Array[]) => digestOf(hash.name, ...parts);
	const size = Math.ceil((modulusLength - 1) / 8);
	const seed = digest(Buffer.alloc(8), digest(data), salt);
	const block = padded(size - seed.length - 1, Buffer.of(1), salt);
	const masked = mask(block, seed, hash.name);
	masked[0] = (masked[0] as number) & (0xff >> (8 * size - modulusLength + 1));
	const message = padded(Math.ceil(modulusLength / 8), masked, seed, Buffer.of(0xbc));
	return privateEncrypt({ key: KeyObject.from(key), padding: constants.RSA_NO_PADDING }, message);
}

/** Encrypts with RSA-OAEP (section 7.1.1). */
export function encryptOaep(
	key: webcrypto.CryptoKey,
	data: Uint8Array,
	{ label, bytes }: { readonly label: Uint8Array; readonly bytes: Bytes },
): Buffer {
	const { modulusLength, hash } = algorithmOf(key);
	const size = Math.ceil(modulusLength / 8);
	const head = digestOf(hash.name, label);
	const seed = bytes(head.length);
	const block = Buffer.concat([head, padded(size - 2 * head.length - 1, Buffer.of(1), data)]);
	const masked = mask(block, seed, hash.name);
	const message = padded(size, mask(seed, masked, hash.name), masked);
	const options = { key: KeyObject.from(key), padding: constants.RSA_NO_PADDING };
	return runOutside(() => publicEncrypt(options, message));
}

function algorithmOf({ algorithm }: webcrypto.CryptoKey): webcrypto.RsaHashedKeyAlgorithm {
	return algorithm as webcrypto.RsaHashedKeyAlgorithm;
}

/** The two highest bits are set, so that a product of two such primes has all its bits. */
function prime(bits: number, exponent: bigint, bytes: Bytes): bigint {
	const start = BigInt.asUintN(bits, numberOf(bytes(Math.ceil(bits / 8))));
	for (let candidate = start | (3n << BigInt(bits - 2)) | 1n; ; candidate += 2n) {
		if (checkPrimeSync(candidate) && inverse(exponent, candidate - 1n) !== undefined)
			return candidate;
	}
}

/** The extended Euclidean algorithm; `undefined` if both numbers have a common factor. */
function inverse(value: bigint, modulus: bigint): bigint | undefined {
	let [rest, nextRest, factor, nextFactor] = [modulus, value % modulus, 0n, 1n];
	while (nextRest !== 0n) {
		const quotient = rest / nextRest;
		[rest, nextRest] = [nextRest, rest - quotient * nextRest];
		[factor, nextFactor] = [nextFactor, factor - quotient * nextFactor];
	}
	return rest === 1n ? (factor + modulus) % modulus : undefined;
}

/** Masks data with MGF1 (appendix B.2.1). */
function mask(data: Uint8Array, seed: Uint8Array, hash: string): Uint8Array {
	let stream = Buffer.alloc(0);
	for (let count = 0; stream.length < data.length; count++) {
		const counter = Buffer.alloc(4);
		counter.writeUInt32BE(count);
		stream = Buffer.concat([stream, digestOf(hash, seed, counter)]);
	}
	return data.map((byte, index) => byte ^ (stream[index] as number));
}

function digestOf(hash: string, ...parts: readonly Uint8Array[]): Buffer {
	return createHash(hash).update(Buffer.concat(parts)).digest();
}

/** Joins the parts, after as many zeros as the size needs. */
function padded(size: number, ...parts: readonly Uint8Array[]): Buffer {
	const joined = Buffer.concat(parts);
	return Buffer.concat([Buffer.alloc(size - joined.length), joined]);
}

function numberOf(bytes: Uint8Array): bigint {
	return BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
}

function base64Of(value: bigint): string {
	const hex = value.toString(16);
	return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('base64url');
}
