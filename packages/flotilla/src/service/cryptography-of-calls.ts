import { usingPlatform } from '../call/call-context.ts';
import { currentContext } from '../context/current.ts';
import type { Cryptography, PasswordOptions } from '../host/cryptography.ts';

/**
 * The cryptography of the host for handlers. When a call is cancelled, its passwords leave the queue for
 * hashing.
 */
export function cryptographyOfCalls(crypto: Cryptography): Cryptography {
	return {
		randomBytes: (size) => crypto.randomBytes(size),
		digest: (data) => crypto.digest(data),
		hmac: (key, data) => crypto.hmac(key, data),
		encrypt: (key, data) => crypto.encrypt(key, data),
		decrypt: (key, encrypted) => crypto.decrypt(key, encrypted),
		generateKeyPair: () => crypto.generateKeyPair(),
		sign: (privateKey, data) => crypto.sign(privateKey, data),
		verify: (publicKey, data, signature) => crypto.verify(publicKey, data, signature),
		equal: (left, right) => crypto.equal(left, right),
		hashPassword: (password, options) => crypto.hashPassword(password, ofCall(options)),
		verifyPassword: (password, hash, options) =>
			crypto.verifyPassword(password, hash, ofCall(options)),
	};
}

/** Reads the signal lazily, because reading it creates it. */
function ofCall(options: PasswordOptions | undefined): PasswordOptions {
	const context = usingPlatform(currentContext());
	return { signal: options?.signal ?? context?.cancellation.signal };
}
