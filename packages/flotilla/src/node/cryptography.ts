import {
	createCipheriv,
	createDecipheriv,
	createHmac,
	createPrivateKey,
	createPublicKey,
	generateKeyPairSync,
	hash,
	type KeyObject,
	randomBytes,
	sign,
	timingSafeEqual,
	verify,
} from 'node:crypto';
import type {
	Cryptography,
	KeyPair,
	PasswordOptions,
	PrivateKey,
	PublicKey,
} from '../host/cryptography.ts';
import { plainBytes } from './bytes.ts';
import { nodeLimits } from './limits.ts';
import { PasswordHasher } from './password-hash.ts';

const randomBytesMax = 65_536;
const signatureBytes = 64;
const nonceBytes = 12;
const tagBytes = 16;

/** Cryptography with OpenSSL. */
export class NodeCryptography implements Cryptography {
	readonly #privateKeys = new KeyCache(readPrivateKey);
	readonly #publicKeys = new KeyCache(readPublicKey);
	readonly #passwords = new PasswordHasher();

	randomBytes(size: number): Uint8Array {
		if (!Number.isInteger(size) || size < 0 || size > randomBytesMax) {
			throw new TypeError(`Random bytes come in sizes of 0 to ${randomBytesMax}, not ${size}.`);
		}
		return plainBytes(randomBytes(size));
	}

	digest(data: Uint8Array | string): Uint8Array {
		return digestBytes(hash('sha256', data, 'binary'));
	}

	hmac(key: Uint8Array | string, data: Uint8Array | string): Uint8Array {
		return digestBytes(createHmac('sha256', key).update(data).digest('binary'));
	}

	encrypt(key: Uint8Array, data: Uint8Array | string): Uint8Array {
		const nonce = this.randomBytes(nonceBytes);
		const cipher = createCipheriv('aes-256-gcm', key, nonce);
		return plainBytes(
			Buffer.concat([nonce, cipher.update(data), cipher.final(), cipher.getAuthTag()]),
		);
	}

	decrypt(key: Uint8Array, encrypted: Uint8Array): Uint8Array | undefined {
		if (encrypted.length < nonceBytes + tagBytes) return undefined;
		const decipher = createDecipheriv('aes-256-gcm', key, encrypted.subarray(0, nonceBytes));
		decipher.setAuthTag(encrypted.subarray(-tagBytes));
		const data = decipher.update(encrypted.subarray(nonceBytes, -tagBytes));
		try {
			decipher.final();
		} catch {
			return undefined;
		}
		return plainBytes(data);
	}

	generateKeyPair(): KeyPair {
		const { x, d } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' });
		if (x === undefined || d === undefined) throw new Error('OpenSSL gave an incomplete key.');
		return {
			publicKey: { kty: 'OKP', crv: 'Ed25519', x },
			privateKey: { kty: 'OKP', crv: 'Ed25519', x, d },
		};
	}

	sign(privateKey: PrivateKey, data: Uint8Array | string): Uint8Array {
		const key = this.#privateKeys.get(privateKey, `${privateKey.d}.${privateKey.x}`);
		return plainBytes(sign(null, toBytes(data), key));
	}

	verify(publicKey: PublicKey, data: Uint8Array | string, signature: Uint8Array): boolean {
		const key = this.#publicKeys.get(publicKey, publicKey.x);
		return signature.length === signatureBytes && verify(null, toBytes(data), key, signature);
	}

	equal(left: Uint8Array, right: Uint8Array): boolean {
		return left.length === right.length && timingSafeEqual(left, right);
	}

	hashPassword(password: string, options?: PasswordOptions): Promise<string> {
		return this.#passwords.hash(password, options);
	}

	verifyPassword(
		password: string,
		hash: string | undefined,
		options?: PasswordOptions,
	): Promise<boolean> {
		return this.#passwords.verify(password, hash, options);
	}
}

/** A cache of parsed keys by their text. Evicts the least recently used. */
class KeyCache<Key extends PublicKey> {
	readonly #keys = new Map<string, KeyObject>();
	readonly #read: (key: Key) => KeyObject;

	constructor(read: (key: Key) => KeyObject) {
		this.#read = read;
	}

	get(key: Key, text: string): KeyObject {
		const known = this.#keys.get(text);
		const read = known ?? this.#read(key);
		this.#keys.delete(text);
		this.#keys.set(text, read);
		if (this.#keys.size > nodeLimits.cachedKeys) {
			const [oldest = ''] = this.#keys.keys();
			this.#keys.delete(oldest);
		}
		return read;
	}
}

function readPrivateKey({ kty, crv, x, d }: PrivateKey): KeyObject {
	const key = readKey('private', () =>
		createPrivateKey({ key: { kty, crv, x, d }, format: 'jwk' }),
	);
	// OpenSSL derives the public key and ignores `x`. If they differ, the key's own public key would
	// reject its signatures.
	if (createPublicKey(key).export({ format: 'jwk' }).x !== x) {
		throw new TypeError('The halves of the Ed25519 private key do not belong together.');
	}
	return key;
}

function readPublicKey({ kty, crv, x }: PublicKey): KeyObject {
	return readKey('public', () => createPublicKey({ key: { kty, crv, x }, format: 'jwk' }));
}

/** Parses a key. The error contains no part of it, because errors are logged. */
function readKey(half: 'private' | 'public', read: () => KeyObject): KeyObject {
	try {
		const key = read();
		if (key.asymmetricKeyType === 'ed25519') return key;
	} catch {
		// Rejected below, like a key of another type.
	}
	throw new TypeError(`This is not an Ed25519 ${half} key in JSON Web Key form.`);
}

/** A small array lives in the heap. A buffer from OpenSSL does not, and costs as much as the digest itself. */
function digestBytes(binary: string): Uint8Array {
	const bytes = new Uint8Array(binary.length);
	for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
	return bytes;
}

function toBytes(data: Uint8Array | string): Uint8Array {
	return typeof data === 'string' ? Buffer.from(data) : data;
}
