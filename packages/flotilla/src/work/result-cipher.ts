import { base64url } from '../context/base64url.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Cryptography } from '../host/cryptography.ts';
import { type Tokens, tokensOf } from '../host/secrets.ts';

/** No JSON begins like this. */
const prefix = 'encrypted:';

export interface ResultCipherParts {
	readonly service: string;
	/** Whether the service stores secrets. It then has `keys`. */
	readonly isEncrypting: boolean;
	/** The first one encrypts, and all decrypt. */
	readonly keys?: Tokens | undefined;
	readonly crypto: Cryptography;
}

export function isEncrypted(stored: string): boolean {
	return stored.startsWith(prefix);
}

/**
 * Protects the results that the platform stores for a service, with keys that are in no database. If the service stores
 * secrets it encrypts all results, and each one whole: code may pass a secret on in any field and form.
 */
export class ResultCipher {
	readonly isEncrypting: boolean;
	readonly #service: string;
	readonly #keys: Tokens | undefined;
	readonly #crypto: Cryptography;

	constructor({ service, isEncrypting, keys, crypto }: ResultCipherParts) {
		this.isEncrypting = isEncrypting;
		this.#service = service;
		this.#keys = keys;
		this.#crypto = crypto;
	}

	/** Returns the stored form of JSON text. */
	encrypt(json: string): string {
		if (!this.isEncrypting) return json;
		const [key] = this.#derivedKeys();
		return prefix + base64url(this.#crypto.encrypt(key as Uint8Array, json));
	}

	/**
	 * Returns the JSON text of a stored form, whether or not the code that has stored it had secrets.
	 *
	 * @throws {FlotillaError} `FLOTILLA_RESULT_UNREADABLE`
	 */
	decrypt(stored: string): string {
		if (!isEncrypted(stored)) return stored;
		const encrypted = Buffer.from(stored.slice(prefix.length), 'base64url');
		for (const key of this.#derivedKeys()) {
			const bytes = this.#crypto.decrypt(key, encrypted);
			if (bytes !== undefined) return Buffer.from(bytes).toString();
		}
		const message = `A stored result of '${this.#service}' is encrypted with a key that FLOTILLA_ENCRYPTION_KEY does not list.`;
		throw new FlotillaError('FLOTILLA_RESULT_UNREADABLE', message);
	}

	#derivedKeys(): readonly Uint8Array[] {
		return tokensOf(this.#keys).map((key) => this.#crypto.hmac(key, `results of ${this.#service}`));
	}
}
