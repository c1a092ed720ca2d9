import nodeCrypto from 'node:crypto';
import type { Cryptography, KeyPair } from 'flotilla';
import { NodeCryptography, PasswordHasher } from 'flotilla/internal';
import { hashOf } from '../kernel/chance.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';

// Read before the module is patched for simulated processes.
const { createPrivateKey, scryptSync } = nodeCrypto;

const randomBytesMax = 65_536;

/** The prefix of a 32-byte Ed25519 private key in PKCS #8 (RFC 8410, section 7). */
const pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex');

/**
 * The real cryptography, except that random bytes and new keys come from the seeded random numbers
 * of the process, so that a run can be repeated.
 */
export function cryptographyOf(kernel: Kernel, process: SimulatedProcess): Cryptography {
	const randomBytes = (size: number): Uint8Array => drawBytes(process, size);
	// It draws its nonces from its own `randomBytes`.
	const real = Object.assign(new NodeCryptography(), { randomBytes });
	const passwords = passwordHasherOf(kernel, process, randomBytes);
	return {
		randomBytes,
		digest: (data) => real.digest(data),
		hmac: (key, data) => real.hmac(key, data),
		encrypt: (key, data) => real.encrypt(key, data),
		decrypt: (key, encrypted) => real.decrypt(key, encrypted),
		generateKeyPair: () => keyPairOf(randomBytes(32)),
		sign: (key, data) => real.sign(key, data),
		verify: (key, data, signature) => real.verify(key, data, signature),
		equal: (left, right) => real.equal(left, right),
		hashPassword: (password, options) => passwords.hash(password, options),
		verifyPassword: (password, hash, options) => passwords.verify(password, hash, options),
	};
}

/** The concurrency and the duration are those of the real host with its default thread pool. */
const hashingsAtOnce = 2;
const hashingMs = 50;

/**
 * Hashes new passwords at the lowest cost of scrypt, to save real time. The hash takes the usual
 * virtual time instead.
 */
function passwordHasherOf(
	kernel: Kernel,
	process: SimulatedProcess,
	randomBytes: (size: number) => Uint8Array,
): PasswordHasher {
	return new PasswordHasher({
		runningMax: hashingsAtOnce,
		cost: { logarithm: 1, blockSize: 1, parallelism: 1 },
		randomBytes,
		derive: (...parameters) => {
			const hash = scryptSync(...parameters);
			const digest = hashOf(hash.toString('hex'));
			return new Promise((resolve) => {
				kernel.after(hashingMs, process, 'password', digest, () => resolve(hash));
			});
		},
	});
}

function drawBytes({ random }: SimulatedProcess, size: number): Uint8Array {
	if (!Number.isInteger(size) || size < 0 || size > randomBytesMax) {
		throw new TypeError(`Random bytes come in sizes of 0 to ${randomBytesMax}, not ${size}.`);
	}
	const bytes = new Uint8Array(size);
	let word = 0;
	for (let index = 0; index < size; index++) {
		word = index % 4 === 0 ? random.uint32() : word >>> 8;
		bytes[index] = word;
	}
	return bytes;
}

function keyPairOf(seed: Uint8Array): KeyPair {
	const key = Buffer.concat([pkcs8Prefix, seed]);
	const { x, d } = createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({
		format: 'jwk',
	});
	if (x === undefined || d === undefined) throw new Error('OpenSSL gave an incomplete key.');
	return {
		publicKey: { kty: 'OKP', crv: 'Ed25519', x },
		privateKey: { kty: 'OKP', crv: 'Ed25519', x, d },
	};
}
