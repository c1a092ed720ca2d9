/**
 * Hashes passwords with scrypt (RFC 7914), in PHC form: `$scrypt$ln=15,r=8,p=1$salt$hash`, base64
 * without padding. The hash contains its parameters, so old hashes stay valid when the cost is
 * raised.
 */

import { randomBytes, type ScryptOptions, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { PasswordOptions } from '../host/cryptography.ts';
import { nodeLimits } from './limits.ts';

/**
 * 2^15 rounds of 1 KiB: 32 MiB and about 60 ms per hash. OWASP recommends three times that work (p = 3).
 */
const usualCost: ScryptCost = { logarithm: 15, blockSize: 8, parallelism: 1 };
const saltBytes = 16;
const hashBytes = 32;

/**
 * The most memory that a stored hash may require. One that requires gigabytes is not ours, and may
 * be an attack.
 */
const memoryBytesMax = 128 * 1024 * 1024;
const parallelismMax = 16;

export interface ScryptCost {
	/** Base-2 logarithm of the number of rounds. */
	readonly logarithm: number;
	readonly blockSize: number;
	readonly parallelism: number;
}

interface ParsedHash {
	readonly cost: ScryptCost;
	readonly salt: Buffer;
	readonly hash: Buffer;
}

const scryptInPool = promisify<Uint8Array, Uint8Array, number, ScryptOptions, Buffer>(scrypt);

/** Options of a hasher. The simulator replaces some parts. */
export interface PasswordHasherOptions {
	/** The maximum number of concurrent hashes. */
	readonly runningMax?: number;
	/** The cost of new hashes. */
	readonly cost?: ScryptCost;
	readonly randomBytes?: (size: number) => Uint8Array;
	/** Computes a hash. By default, in the thread pool. */
	readonly derive?: (
		password: Uint8Array,
		salt: Uint8Array,
		size: number,
		options: ScryptOptions,
	) => Promise<Buffer>;
}

/**
 * Hashes passwords in the thread pool, a few at a time; the others wait in order. Cancelled calls
 * leave the queue, so that they do not delay the rest.
 */
export class PasswordHasher {
	readonly #options: Required<PasswordHasherOptions>;
	readonly #waiting: (() => void)[] = [];
	#running = 0;

	constructor(options: PasswordHasherOptions = {}) {
		this.#options = {
			runningMax: hashingsAtOnce(),
			cost: usualCost,
			randomBytes,
			derive: scryptInPool,
			...options,
		};
	}

	async hash(password: string, { signal }: PasswordOptions = {}): Promise<string> {
		const bytes = Buffer.from(password);
		if (bytes.length > nodeLimits.passwordBytes) {
			throw new TypeError(`A password has at most ${nodeLimits.passwordBytes} bytes of UTF-8.`);
		}
		const { cost } = this.#options;
		const salt = Buffer.from(this.#options.randomBytes(saltBytes));
		const hash = await this.#derive(bytes, salt, cost, hashBytes, signal);
		const { logarithm, blockSize, parallelism } = cost;
		return `$scrypt$ln=${logarithm},r=${blockSize},p=${parallelism}$${encode(salt)}$${encode(hash)}`;
	}

	async verify(
		password: string,
		hash: string | undefined,
		{ signal }: PasswordOptions = {},
	): Promise<boolean> {
		const bytes = Buffer.from(password);
		const parsed = hash === undefined ? this.#nobodys : parse(hash);
		// No longer password was ever hashed, so it cannot match.
		if (parsed === undefined || bytes.length > nodeLimits.passwordBytes) return false;
		const size = parsed.hash.length;
		const derived = await this.#derive(bytes, parsed.salt, parsed.cost, size, signal);
		return timingSafeEqual(derived, parsed.hash) && hash !== undefined;
	}

	/** The hash of no password, which takes as long to verify as any other. */
	get #nobodys(): ParsedHash {
		const { cost } = this.#options;
		return { cost, salt: Buffer.alloc(saltBytes), hash: Buffer.alloc(hashBytes) };
	}

	async #derive(
		password: Buffer,
		salt: Buffer,
		{ logarithm, blockSize, parallelism }: ScryptCost,
		size: number,
		signal: AbortSignal | undefined,
	) {
		await this.#enter(signal);
		try {
			const N = 2 ** logarithm;
			// Node.js rejects hashes that need more than `maxmem`. Its default is slightly too low for N
			// = 2^15.
			const maxmem = memoryBytes({ logarithm, blockSize, parallelism }) + 1024 * 1024;
			const options = { N, r: blockSize, p: parallelism, maxmem };
			return await this.#options.derive(password, salt, size, options);
		} finally {
			this.#leave();
		}
	}

	async #enter(signal: AbortSignal | undefined): Promise<void> {
		if (signal?.aborted) throw cancelled(signal);
		if (this.#running < this.#options.runningMax) {
			this.#running += 1;
			return;
		}
		if (this.#waiting.length >= nodeLimits.queuedPasswords) {
			throw new FlotillaError(
				'FLOTILLA_OVERLOADED',
				`${nodeLimits.queuedPasswords} password hashings are waiting already.`,
			);
		}
		// A finished hash passes its place on directly, so that no new call can overtake the queue.
		await new Promise<void>((resolve, reject) => {
			const proceed = (): void => {
				signal?.removeEventListener('abort', leave);
				resolve();
			};
			const leave = (): void => {
				this.#waiting.splice(this.#waiting.indexOf(proceed), 1);
				reject(cancelled(signal));
			};
			this.#waiting.push(proceed);
			signal?.addEventListener('abort', leave, { once: true });
		});
	}

	#leave(): void {
		const next = this.#waiting.shift();
		if (next === undefined) this.#running -= 1;
		else next();
	}
}

function cancelled(signal: AbortSignal | undefined): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_CANCELLED',
		'Nobody waits any more for a password that was to be hashed.',
		{ effect: 'none', cause: signal?.reason },
	);
}

/**
 * Returns at most four, and at most half of the thread pool: files and name lookups share the pool,
 * and many logins must not delay a commit.
 */
function hashingsAtOnce(): number {
	const poolSize = Number(process.env.UV_THREADPOOL_SIZE) || 4;
	return Math.min(4, Math.max(1, Math.floor(poolSize / 2)));
}

function parse(text: string): ParsedHash | undefined {
	const match =
		/^\$scrypt\$ln=(\d{1,2}),r=(\d{1,2}),p=(\d{1,2})\$([A-Za-z0-9+/]{11,86})\$([A-Za-z0-9+/]{22,86})$/.exec(
			text,
		);
	if (match === null) return undefined;
	const [logarithm = 0, blockSize = 0, parallelism = 0] = match.slice(1, 4).map(Number);
	const parsed = { logarithm, blockSize, parallelism };
	if (logarithm < 1 || blockSize < 1 || parallelism < 1) return undefined;
	if (parallelism > parallelismMax || memoryBytes(parsed) > memoryBytesMax) return undefined;
	return {
		cost: parsed,
		salt: Buffer.from(match[4] ?? '', 'base64'),
		hash: Buffer.from(match[5] ?? '', 'base64'),
	};
}

/** Computes the memory for the scratch space and the mixed blocks (RFC 7914, section 2). */
function memoryBytes({ logarithm, blockSize, parallelism }: ScryptCost): number {
	return 128 * blockSize * (2 ** logarithm + parallelism);
}

function encode(bytes: Buffer): string {
	return bytes.toString('base64').replaceAll('=', '');
}
