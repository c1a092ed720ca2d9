import { constants, createPrivateKey, KeyObject } from 'node:crypto';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import { reject, reportEscape } from './escape.ts';
import type { Callable, Patches } from './patch.ts';

type Random = SimulatedProcess['random'];

/** Functions with random results that cannot be seeded. */
const UNSEEDED = [
	'generateKeyPair',
	'generateKeyPairSync',
	'generateKey',
	'generateKeySync',
	'generatePrime',
	'generatePrimeSync',
	'createDiffieHellman',
	'createDiffieHellmanGroup',
	'getDiffieHellman',
	'createECDH',
	'DiffieHellman',
	'DiffieHellmanGroup',
	'ECDH',
	'publicEncrypt',
	'encapsulate',
];

/** Functions that run in other threads and end in real time. */
const BESIDE = ['pbkdf2', 'scrypt', 'hkdf', 'argon2', 'checkPrime'];

/** Functions that do so if they get a callback. */
const BESIDE_WITH_CALLBACK = ['sign', 'verify', 'diffieHellman', 'decapsulate'];

const KEYS = 'Use crypto.subtle, or the `crypto` of the environment.';
const BLOCKING =
	'Use the `crypto` of the environment for passwords, or the function ending in Sync.';
const SIGNATURES =
	'Use crypto.subtle, the `crypto` of the environment, or Ed25519 or RSA with PKCS #1, whose signatures are not random.';

/** Makes `Math.random` and node:crypto use the seeded random numbers of the process. */
export function patchRandomness(patches: Patches, crypto: Readonly<Record<string, unknown>>): void {
	const draw = (
		target: object,
		name: string,
		virtual: (random: Random, ...args: unknown[]) => unknown,
	) =>
		patches.virtual(target, name, ({ random, kernel }, args) => {
			kernel.randomDraws++;
			if (name === 'random' || name === 'randomInt') kernel.randomNumbers++;
			const value = virtual(random, ...args);
			kernel.onDraw?.(value);
			return value;
		});
	draw(Math, 'random', (random) => random.next());
	for (const target of [crypto, Crypto.prototype]) {
		draw(target, 'randomUUID', (random) => uuid(bytes(random, 16), 4));
		draw(target, 'getRandomValues', (random, array) => fill(random, array as Uint8Array));
	}
	draw(crypto, 'randomUUIDv7', (random) => uuid(timed(bytes(random, 16)), 7));
	draw(crypto, 'randomFillSync', (random, array, offset, size) =>
		fillPart(random, array as Uint8Array, offset, size),
	);
	draw(crypto, 'randomFill', (random, array, ...rest) => {
		const [offset, size] = rest.filter((one) => typeof one === 'number');
		fillPart(random, array as Uint8Array, offset, size);
		return respond(rest.at(-1), array);
	});
	for (const name of ['randomBytes', 'pseudoRandomBytes', 'prng', 'rng']) {
		draw(crypto, name, (random, size, callback) =>
			respond(callback, bytes(random, size as number)),
		);
	}
	draw(crypto, 'randomInt', (random, ...args) => {
		const numbers = args.filter((one) => typeof one === 'number');
		const [low, high] = numbers.length > 1 ? numbers : [0, ...numbers];
		return respond(args.find(isCallable), integer(random, low as number, high as number));
	});
	for (const name of UNSEEDED) reject(patches, crypto, name, `node:crypto ${name}`, KEYS);
	for (const name of BESIDE) reject(patches, crypto, name, `node:crypto ${name}`, BLOCKING);
	for (const name of BESIDE_WITH_CALLBACK) {
		patches.virtual(crypto, name, (process, args, original) => {
			if (!isCallable(args.at(-1))) return original();
			throw reportEscape(process, `node:crypto ${name} with a callback`, BLOCKING);
		});
	}
	patchSigning(patches, crypto);
}

/** Rejects signatures that contain random bits, which most kinds do. */
function patchSigning(patches: Patches, crypto: Readonly<Record<string, unknown>>): void {
	const { Sign } = crypto as { readonly Sign: { readonly prototype: object } };
	for (const [target, keyAt] of [
		[crypto, 2],
		[Sign.prototype, 0],
	] as const) {
		patches.virtual(target, 'sign', (process, args, original) => {
			if (!hasRandomSignatures(args[keyAt])) return original();
			throw reportEscape(process, 'node:crypto sign with a random signature', SIGNATURES);
		});
	}
}

/**
 * Whether signing with this key is random. node:crypto accepts the key itself, or an object with
 * the key and options.
 */
function hasRandomSignatures(given: unknown): boolean {
	const { key = given, padding } = (given ?? {}) as { readonly key?: unknown; padding?: unknown };
	if (padding === constants.RSA_PKCS1_PSS_PADDING) return true;
	try {
		const { asymmetricKeyType } =
			key instanceof KeyObject
				? key
				: createPrivateKey(given as Parameters<typeof createPrivateKey>[0]);
		return asymmetricKeyType !== 'rsa' && !/^ed/.test(asymmetricKeyType ?? '');
	} catch {
		// The real function reports the invalid key.
		return false;
	}
}

function bytes(random: Random, size: number): Buffer {
	return fill(random, Buffer.alloc(size));
}

function fill<T extends ArrayBufferView>(random: Random, array: T): T {
	const view = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
	for (let index = 0; index < view.length; index += 4) {
		const word = random.uint32();
		for (let part = 0; part < 4 && index + part < view.length; part++) {
			view[index + part] = word >>> (part * 8);
		}
	}
	return array;
}

/** Fills a part of an array. Offset and size are in elements, as in Node. */
function fillPart(random: Random, array: Uint8Array, offset: unknown, size: unknown): Uint8Array {
	if (array instanceof ArrayBuffer) return fill(random, new Uint8Array(array)) && array;
	const start = typeof offset === 'number' ? offset : 0;
	const end = typeof size === 'number' ? start + size : array.length;
	fill(random, array.subarray(start, end));
	return array;
}

function integer(random: Random, low: number, high: number): number {
	if (!Number.isSafeInteger(low) || !Number.isSafeInteger(high) || high <= low) {
		throw new RangeError('randomInt takes safe integers, the lower one first.');
	}
	return low + Math.floor(random.next() * (high - low));
}

/** Makes a UUID from random bytes by setting its version and variant (RFC 9562). */
function uuid(random: Buffer, version: number): string {
	random[6] = ((random[6] as number) & 0x0f) | (version << 4);
	random[8] = ((random[8] as number) & 0x3f) | 0x80;
	const hex = random.toString('hex');
	const parts = [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20)];
	return [...parts, hex.slice(20)].join('-');
}

function timed(random: Buffer): Buffer {
	random.writeUIntBE(Date.now(), 0, 6);
	return random;
}

/** Returns a result, or passes it to a callback in a later turn, like the real function. */
function respond(callback: unknown, result: unknown): unknown {
	if (!isCallable(callback)) return result;
	setImmediate(() => callback(null, result));
	return undefined;
}

function isCallable(value: unknown): value is Callable {
	return typeof value === 'function';
}
