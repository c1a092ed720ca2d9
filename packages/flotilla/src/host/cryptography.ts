/**
 * Secrets and signatures. All methods are synchronous except password hashing, which is slow on
 * purpose and runs in other threads.
 */
export interface Cryptography {
	/** Returns unpredictable bytes. `size`: 0 to 65_536. */
	randomBytes(size: number): Uint8Array;

	/** Computes the SHA-256 of bytes, or of text in UTF-8: 32 bytes. */
	digest(data: Uint8Array | string): Uint8Array;

	/** Computes the HMAC-SHA-256 (RFC 2104): 32 bytes. Texts count as UTF-8. */
	hmac(key: Uint8Array | string, data: Uint8Array | string): Uint8Array;

	/**
	 * Encrypts bytes, or text in UTF-8, with AES-256-GCM (NIST SP 800-38D): a random nonce of 12 bytes, the ciphertext,
	 * a tag of 16 bytes. `key`: 32 bytes, for at most 2^32 messages.
	 */
	encrypt(key: Uint8Array, data: Uint8Array | string): Uint8Array;

	/** Reverses `encrypt`. Returns `undefined` for another key, or for changed bytes. */
	decrypt(key: Uint8Array, encrypted: Uint8Array): Uint8Array | undefined;

	/** Generates an Ed25519 key pair (RFC 8032). */
	generateKeyPair(): KeyPair;

	/**
	 * Returns an Ed25519 signature of 64 bytes. Throws `TypeError` if the key is not an Ed25519
	 * private key.
	 */
	sign(privateKey: PrivateKey, data: Uint8Array | string): Uint8Array;

	/**
	 * Verifies a signature. Returns `false` for a malformed one; throws `TypeError` for a malformed
	 * key.
	 */
	verify(publicKey: PublicKey, data: Uint8Array | string, signature: Uint8Array): boolean;

	/** Compares bytes in a time that depends only on their lengths. */
	equal(left: Uint8Array, right: Uint8Array): boolean;

	/**
	 * Returns a salted scrypt hash (RFC 7914) in PHC form, for storage.
	 * Rejects with `TypeError` if the password has more than 1_024 UTF-8 bytes, and with
	 * `FLOTILLA_OVERLOADED` if too many passwords are queued.
	 */
	hashPassword(password: string, options?: PasswordOptions): Promise<string>;

	/**
	 * Whether `hash` was made from `password`. Returns `false` for a malformed hash. Rejects with
	 * `FLOTILLA_OVERLOADED` if too many passwords are queued.
	 *
	 * @param hash `undefined` for an unknown account: `false` then comes as late as for a wrong password, so that
	 *   nobody learns which accounts exist.
	 */
	verifyPassword(
		password: string,
		hash: string | undefined,
		options?: PasswordOptions,
	): Promise<boolean>;
}

export interface PasswordOptions {
	/**
	 * Removes the password from the queue when it aborts: the promise rejects with
	 * `FLOTILLA_CANCELLED`. Does not interrupt a hash that has started. By default, the `crypto` of
	 * a service uses the signal of the running call.
	 */
	readonly signal?: AbortSignal | undefined;
}

/** An Ed25519 public key as a JSON Web Key (RFC 8037): plain JSON that can be stored and sent. */
export interface PublicKey {
	readonly kty: 'OKP';
	readonly crv: 'Ed25519';
	/** The 32 bytes of the public key, base64url. */
	readonly x: string;
}

/** An Ed25519 private key as a JSON Web Key. Keep it out of logs, responses and events. */
export interface PrivateKey extends PublicKey {
	/** The 32 bytes of the private key, base64url. */
	readonly d: string;
}

/** The two halves of a signing key. */
export interface KeyPair {
	readonly publicKey: PublicKey;
	readonly privateKey: PrivateKey;
}
