import type { webcrypto } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import type { SimulatedProcess } from '../../kernel/kernel.ts';
import { reportEscape } from '../escape.ts';
import type { Patches } from '../patch.ts';
import { callSubtle } from './blocking-call.ts';
import { signEcdsa } from './curves.ts';
import { encryptOaep, signPss } from './rsa.ts';
import { seededLike } from './seeded-keys.ts';

type Key = webcrypto.CryptoKey;

/** Node needs no other thread for these, so they settle in the same turn. */
const IMMEDIATE: readonly string[] = ['importKey', 'exportKey', 'getPublicKey'];

/** Methods whose results depend only on their arguments. */
const DETERMINISTIC: readonly string[] = [
	...IMMEDIATE,
	'digest',
	'verify',
	'decrypt',
	'deriveBits',
	'deriveKey',
	'unwrapKey',
	'decapsulateBits',
	'decapsulateKey',
];

/** Algorithms that sign or encrypt without random numbers of their own. */
const WITHOUT_RANDOMNESS = /^(?:HMAC|KMAC\d+|RSASSA-PKCS1-v1_5|Ed\d+|AES-\w+|ChaCha20-Poly1305)$/;

const UNSEEDED =
	'Its random numbers cannot follow the seed. Use another algorithm, or move this work into a resource.';

/**
 * Makes `crypto.subtle` deterministic. Node does each operation first, and so checks its arguments. If the result is
 * random, it is then computed again from seeded bytes.
 */
export function patchSubtle(patches: Patches): void {
	for (const method of Object.getOwnPropertyNames(SubtleCrypto.prototype)) {
		if (method === 'constructor') continue;
		patches.virtual(SubtleCrypto.prototype, method, async (process, args) => {
			const result = resultOf(process, method, args);
			if (!IMMEDIATE.includes(method)) await setImmediate();
			return result;
		});
	}
}

function resultOf(process: SimulatedProcess, method: string, args: readonly unknown[]): unknown {
	const real = callSubtle(method, args);
	const result = DETERMINISTIC.includes(method) ? real : seeded(method, args, real);
	if (result !== undefined) return result;
	const algorithm = nameOf(args[method === 'wrapKey' ? 3 : 0]);
	throw reportEscape(process, `crypto.subtle.${method} with ${algorithm}`, UNSEEDED);
}

/** Returns the result of a method that may be random; `undefined` if it cannot be seeded. */
function seeded(method: string, args: readonly unknown[], real: unknown): unknown {
	if (method === 'generateKey') return seededLike(real as Key, bytes);
	if (!['sign', 'encrypt', 'wrapKey'].includes(method)) return undefined;
	const key = args[method === 'wrapKey' ? 2 : 1] as Key;
	if (WITHOUT_RANDOMNESS.test(key.algorithm.name)) return real;
	const [parameters, data] =
		method === 'wrapKey' ? [args[3], exported(args[0], args[1])] : [args[0], viewOf(args[2])];
	const result = withRandomness(key, data, parameters as AlgorithmParameters);
	return result && new Uint8Array(result).buffer;
}

interface AlgorithmParameters {
	readonly hash?: unknown;
	readonly saltLength?: number;
	readonly label?: unknown;
}

function withRandomness(
	key: Key,
	data: Uint8Array,
	{ hash, saltLength = 0, label = new Uint8Array() }: AlgorithmParameters,
): Uint8Array | undefined {
	switch (key.algorithm.name) {
		case 'ECDSA':
			return signEcdsa(key, data, { hash: nameOf(hash), entropy: bytes(32) });
		case 'RSA-PSS':
			return signPss(key, data, bytes(saltLength));
		case 'RSA-OAEP':
			return encryptOaep(key, data, { label: viewOf(label), bytes });
		default:
			return undefined;
	}
}

/** The plain text of `wrapKey`. */
function exported(format: unknown, key: unknown): Uint8Array {
	const content = callSubtle('exportKey', [format, key]);
	return format === 'jwk' ? Buffer.from(JSON.stringify(content)) : viewOf(content);
}

/** Draws as the process itself would, so that a recording sees the bytes. */
function bytes(size: number): Buffer {
	return crypto.getRandomValues(Buffer.alloc(size));
}

function viewOf(source: unknown): Uint8Array {
	return ArrayBuffer.isView(source)
		? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
		: new Uint8Array(source as ArrayBuffer);
}

function nameOf(algorithm: unknown): string {
	return typeof algorithm === 'string' ? algorithm : (algorithm as webcrypto.Algorithm).name;
}
