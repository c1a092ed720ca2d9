import { createHash, KeyObject, type webcrypto } from 'node:crypto';
import { createRequire } from 'node:module';
import { runOutside } from '../../kernel/kernel.ts';

/** The elliptic curves of WebCrypto. OpenSSL accepts no randomness from its caller. */
type Curves = typeof import('@noble/curves/nist.js');

function curveOf({ algorithm }: webcrypto.CryptoKey): Curves['p256'] {
	// On demand, because few apps need it.
	const { p256, p384, p521 }: Curves = createRequire(import.meta.url)('@noble/curves/nist.js');
	const { namedCurve } = algorithm as webcrypto.EcKeyAlgorithm;
	return namedCurve === 'P-256' ? p256 : namedCurve === 'P-384' ? p384 : p521;
}

/** Returns a private key on the curve of `model`. */
export function curveKey(
	model: webcrypto.CryptoKey,
	bytes: (size: number) => Buffer,
): webcrypto.JsonWebKey {
	const curve = runOutside(() => curveOf(model));
	const seed = bytes(curve.lengths.seed as number);
	const secret = curve.utils.randomSecretKey(seed);
	// The library blinds its arithmetic with random numbers, which change no result.
	const point = runOutside(() => curve.getPublicKey(secret, false)).subarray(1);
	const text = (part: Uint8Array): string => Buffer.from(part).toString('base64url');
	return {
		kty: 'EC',
		crv: (model.algorithm as webcrypto.EcKeyAlgorithm).namedCurve,
		d: text(secret),
		x: text(point.subarray(0, point.length / 2)),
		y: text(point.subarray(point.length / 2)),
	};
}

/** Signs with ECDSA. Each `entropy` gives another signature (RFC 6979, section 3.6). */
export function signEcdsa(
	key: webcrypto.CryptoKey,
	data: Uint8Array,
	{ hash, entropy }: { readonly hash: string; readonly entropy: Uint8Array },
): Uint8Array {
	const secret = Buffer.from(KeyObject.from(key).export({ format: 'jwk' }).d ?? '', 'base64url');
	const digest = createHash(hash).update(data).digest();
	const options = { prehash: false, extraEntropy: entropy };
	return runOutside(() => curveOf(key).sign(digest, secret, options));
}
