import { hash } from 'node:crypto';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';
import type { FastifyReply } from 'fastify';
import { fixedLimits } from '../limits.ts';
import {
	type ContentCoding,
	contentCodingFor,
	SMALLEST_COMPRESSED_BYTES,
} from './accept-encoding.ts';
import { namesTag } from './entity-tag.ts';

/** Higher levels cost several times as much for a few percent. */
const LEVEL = 4;

interface Version {
	/** The entity tag of a resource with a version. Default: a digest of the body. */
	readonly tag: string | undefined;
	/** Whether a client with this version may have another body. */
	readonly mayDiffer: boolean;
}

/** Sends the JSON of responses to queries in as few bytes as the client allows: not at all, or compressed. */
export class JsonResponses {
	#compressing = 0;

	/** Sends a body, or 304 if the client has it (RFC 9110, section 13.1.2). Returns a promise if it sends later. */
	send(reply: FastifyReply, json: string, version?: Version): Promise<void> | undefined {
		const coding = negotiateCoding(reply, json);
		const tag = version?.tag ?? `"${hash('sha256', json, 'base64url').slice(0, 22)}"`;
		// A strong tag stands for exact bytes.
		reply.header('etag', coding === undefined ? tag : `W/${tag}`);
		const provesBody = version?.tag === undefined || !version.mayDiffer;
		if (provesBody && namesTag(reply.request.raw.headers['if-none-match'], tag)) {
			reply.code(304).send();
			return undefined;
		}
		return this.#sendIn(reply.type('application/json; charset=utf-8'), json, coding);
	}

	/** Sends a body without an entity tag, in the type that the reply has. Returns a promise if it sends later. */
	sendUntagged(reply: FastifyReply, json: string): Promise<void> | undefined {
		return this.#sendIn(reply, json, negotiateCoding(reply, json));
	}

	#sendIn(reply: FastifyReply, json: string, coding?: ContentCoding): Promise<void> | undefined {
		if (coding !== undefined && this.#compressing < fixedLimits.compressions) {
			return this.#sendCompressed(reply, json, coding);
		}
		reply.send(json);
		return undefined;
	}

	async #sendCompressed(reply: FastifyReply, json: string, coding: ContentCoding): Promise<void> {
		this.#compressing++;
		const body = await compress(json, coding).finally(() => this.#compressing--);
		reply.header('content-encoding', coding).send(body);
	}
}

/** Chooses the coding of a body, and signals to caches whether it depends on the request. */
function negotiateCoding(reply: FastifyReply, json: string): ContentCoding | undefined {
	if (json.length < SMALLEST_COMPRESSED_BYTES) return undefined;
	const vary = reply.getHeader('vary');
	reply.header('vary', vary === undefined ? 'accept-encoding' : `${vary}, accept-encoding`);
	return contentCodingFor(reply.request.raw.headers['accept-encoding']);
}

function compress(text: string, coding: ContentCoding): Promise<Buffer> {
	if (coding === 'gzip') return promisify(gzip)(text, { level: LEVEL });
	return promisify(brotliCompress)(text, { params: { [constants.BROTLI_PARAM_QUALITY]: LEVEL } });
}
