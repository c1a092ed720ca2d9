import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';
import {
	type ContentCoding,
	contentCodingFor,
	SMALLEST_COMPRESSED_BYTES,
} from '../responses/accept-encoding.ts';
import { namesTag } from '../responses/entity-tag.ts';
import { contentPolicyOf } from './content-policy.ts';
import { isCompressible, isHtml, mediaTypeOf } from './media-types.ts';

/** A response with a file. */
export interface Representation {
	readonly status: 200 | 304;
	readonly headers: Readonly<Record<string, string>>;
	/** Absent for 304. */
	readonly body: Buffer | undefined;
}

/** The request headers that decide about compression and caching. */
export interface Conditions {
	readonly acceptEncoding: string | undefined;
	readonly ifNoneMatch: string | undefined;
}

/** Above this size, the best compression would take seconds. */
const BEST_BROTLI_BYTES = 262_144;

/** A file of a page, kept in memory with its compressed forms. */
export class PageFile {
	/** The path relative to its directory, with forward slashes. */
	readonly path: string;
	readonly isHtml: boolean;
	readonly #body: Buffer;
	readonly #mediaType: string;
	readonly #hash: string;
	readonly #headers: Readonly<Record<string, string>>;
	readonly #compressed = new Map<ContentCoding, Promise<Buffer>>();

	constructor(path: string, body: Buffer) {
		this.path = path;
		this.#body = body;
		this.#mediaType = mediaTypeOf(path);
		this.isHtml = isHtml(this.#mediaType);
		this.#hash = createHash('sha256').update(body).digest('base64url').slice(0, 22);
		this.#headers = {
			'content-type': this.#mediaType,
			// Do not send the path of the page, which may contain the id of an order or a person.
			'referrer-policy': 'same-origin',
			'cache-control': isNamedByContent(path)
				? 'public, max-age=31536000, immutable'
				: // Cached, but revalidated each time, which costs only a 304.
					'no-cache',
			...(this.isHtml && {
				'content-security-policy': contentPolicyOf(body.toString()),
				'cross-origin-opener-policy': 'same-origin',
			}),
		};
	}

	get sizeBytes(): number {
		return this.#body.length;
	}

	async representation({ acceptEncoding, ifNoneMatch }: Conditions): Promise<Representation> {
		const coding = this.#isCompressed ? contentCodingFor(acceptEncoding) : undefined;
		const etag = `"${this.#hash}${coding === undefined ? '' : `-${coding}`}"`;
		const headers = {
			...this.#headers,
			etag,
			...(this.#isCompressed && { vary: 'accept-encoding' }),
		};
		if (namesTag(ifNoneMatch, etag)) return { status: 304, headers, body: undefined };
		if (coding === undefined) return { status: 200, headers, body: this.#body };
		const body = await this.#in(coding);
		return { status: 200, headers: { ...headers, 'content-encoding': coding }, body };
	}

	get #isCompressed(): boolean {
		return isCompressible(this.#mediaType) && this.sizeBytes >= SMALLEST_COMPRESSED_BYTES;
	}

	/** Compresses the file on first use, so that a gateway without browsers does not pay for it. */
	#in(coding: ContentCoding): Promise<Buffer> {
		const known = this.#compressed.get(coding);
		if (known !== undefined) return known;
		const made = coding === 'br' ? brotli(this.#body) : promisify(gzip)(this.#body, { level: 9 });
		this.#compressed.set(coding, made);
		return made;
	}
}

function brotli(body: Buffer): Promise<Buffer> {
	return promisify(brotliCompress)(body, {
		params: {
			[constants.BROTLI_PARAM_QUALITY]: body.length <= BEST_BROTLI_BYTES ? 11 : 9,
			[constants.BROTLI_PARAM_SIZE_HINT]: body.length,
		},
	});
}

/**
 * Whether the name changes with the content, so that the file never needs revalidation: `assets/NAME-HASH.EXTENSION`
 * with a hash of eight letters, digits, `_` and `-`, as vite creates them. A hash that looks like a word
 * or a number does not count; such files are revalidated.
 */
function isNamedByContent(path: string): boolean {
	const [, hash = ''] = /(?:^|\/)assets\/[^/]*-[\w-]([\w-]{7})\.\w+$/.exec(path) ?? [];
	return /[A-Z]/.test(hash);
}
