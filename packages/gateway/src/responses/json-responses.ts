import { hash } from 'node:crypto';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';
import { fixedLimits } from '../limits.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';
import {
	type ContentCoding,
	contentCodingFor,
	SMALLEST_COMPRESSED_BYTES,
} from './accept-encoding.ts';
import { namesTag } from './entity-tag.ts';

/** Higher levels cost several times as much for a few percent. */
const LEVEL = 4;

export const jsonType = 'application/json; charset=utf-8';

interface Head {
	/** Default: 200. */
	readonly status?: number;
	/** With the content type. Sending changes this object. */
	readonly headers: ResponseHeaders;
}

interface TaggedHead extends Head {
	/** The entity tag of a resource with a version. Default: a digest of the body. */
	readonly tag?: string | undefined;
	/** Whether a client with this version may have another body. */
	readonly mayDiffer?: boolean;
}

/** Sends the JSON of responses to queries in as few bytes as the client allows: not at all, or compressed. */
export class JsonResponses {
	#compressing = 0;

	/** Sends a body, or 304 if the client has it (RFC 9110, section 13.1.2). Returns a promise if it sends later. */
	send(context: RequestContext, text: string, head: TaggedHead): Promise<void> | undefined {
		const { headers } = head;
		const coding = negotiateCoding(context, text, headers);
		// The digest, the length and the socket would each encode a long text again.
		const json = text.length > fixedLimits.lastingBodyBytes ? Buffer.from(text) : text;
		const tag = head.tag ?? `"${hash('sha256', json, 'base64url').slice(0, 22)}"`;
		// A strong tag stands for exact bytes.
		headers.etag = coding === undefined || tag.startsWith('W/') ? tag : `W/${tag}`;
		const provesBody = head.tag === undefined || !head.mayDiffer;
		if (provesBody && namesTag(context.request.headers['if-none-match'], tag)) {
			const { 'content-type': _type, ...others } = headers;
			context.respond(304, others);
			return undefined;
		}
		return this.#sendIn(coding, context, json, head);
	}

	/** Sends a body without an entity tag. Returns a promise if it sends later. */
	sendUntagged(context: RequestContext, json: string, head: Head): Promise<void> | undefined {
		return this.#sendIn(negotiateCoding(context, json, head.headers), context, json, head);
	}

	#sendIn(
		coding: ContentCoding | undefined,
		context: RequestContext,
		json: string | Buffer,
		{ status = 200, headers }: Head,
	): Promise<void> | undefined {
		if (coding === undefined || this.#compressing >= fixedLimits.compressions) {
			context.respond(status, headers, json);
			return undefined;
		}
		this.#compressing++;
		headers['content-encoding'] = coding;
		return compress(json, coding)
			.finally(() => this.#compressing--)
			.then((body) => context.respond(status, headers, body));
	}
}

/** Chooses the coding of a body, and signals to caches whether it depends on the request. */
function negotiateCoding(
	context: RequestContext,
	json: string,
	headers: ResponseHeaders,
): ContentCoding | undefined {
	if (json.length < SMALLEST_COMPRESSED_BYTES) return undefined;
	headers.vary =
		headers.vary === undefined ? 'accept-encoding' : `${headers.vary}, accept-encoding`;
	// The size would reveal whether a guess in the request matches a secret in the response (BREACH).
	if (context.mayBeForged) return undefined;
	return contentCodingFor(context.request.headers['accept-encoding']);
}

function compress(text: string | Buffer, coding: ContentCoding): Promise<Buffer> {
	if (coding === 'gzip') return promisify(gzip)(text, { level: LEVEL });
	return promisify(brotliCompress)(text, { params: { [constants.BROTLI_PARAM_QUALITY]: LEVEL } });
}
