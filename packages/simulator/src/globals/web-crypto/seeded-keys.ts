import {
	createPrivateKey,
	createPublicKey,
	createSecretKey,
	KeyObject,
	type webcrypto,
} from 'node:crypto';
import { curveKey } from './curves.ts';
import { rsaKey } from './rsa.ts';

type Key = webcrypto.CryptoKey;
type Bytes = (size: number) => Buffer;

/**
 * Returns a key or a pair with the algorithm and the usages of a generated one, made from seeded bytes; `undefined` for an
 * unknown algorithm.
 */
export function seededLike(
	model: Key | webcrypto.CryptoKeyPair,
	bytes: Bytes,
): Key | webcrypto.CryptoKeyPair | undefined {
	if (!('privateKey' in model)) {
		const size = KeyObject.from(model).symmetricKeySize as number;
		return like(model, createSecretKey(bytes(size)));
	}
	const key = privateKeyLike(model.privateKey, bytes);
	if (key === undefined) return undefined;
	return {
		publicKey: like(model.publicKey, createPublicKey(key)),
		privateKey: like(model.privateKey, key),
	};
}

function like({ algorithm, extractable, usages }: Key, key: KeyObject): Key {
	return key.toCryptoKey(algorithm, extractable, usages);
}

/** The sizes of the private keys that are only random bytes (RFC 8410). */
const SEED_SIZES: Readonly<Record<string, number>> = {
	Ed25519: 32,
	X25519: 32,
	Ed448: 57,
	X448: 56,
};

function privateKeyLike(model: Key, bytes: Bytes): KeyObject | undefined {
	const { name } = model.algorithm;
	if (name.startsWith('RSA')) return createPrivateKey({ format: 'jwk', key: rsaKey(model, bytes) });
	if (name.startsWith('EC'))
		return createPrivateKey({ format: 'jwk', key: curveKey(model, bytes) });
	const size = SEED_SIZES[name];
	if (size === undefined) return undefined;
	// They are the last bytes of the encoded key.
	const key = KeyObject.from(model).export({ format: 'der', type: 'pkcs8' });
	key.set(bytes(size), key.length - size);
	return createPrivateKey({ format: 'der', type: 'pkcs8', key });
}
