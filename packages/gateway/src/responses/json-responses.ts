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

/** Sends the JSON of responses to GET in as few bytes as the client allows: not at all, or compressed. */
export class JsonResponses {
	#compressing = 0;

	/**
	 * Sends a body, or 304 if the client has it (RFC 9110, section 13.1.2). Returns a promise if it sends later.
	 *
	 * @param versionTag The entity tag of a resource with a version; a digest of the body when absent.
	 */
	send(reply: FastifyReply, json: string, versionTag?: string): Promise<void> | undefined {
		const { headers } = reply.request.raw;
		const isLarge = json.length >= SMALLEST_COMPRESSED_BYTES;
		const coding = isLarge ? contentCodingFor(headers['accept-encoding']) : undefined;
		const tag = versionTag ?? `"${hash('sha256', json, 'base64url').slice(0, 22)}"`;
		// A strong tag stands for exact bytes.
		reply.header('etag', coding === undefined ? tag : `W/${tag}`);
		if (isLarge) {
			const vary = reply.getHeader('vary');
			reply.header('vary', vary === undefined ? 'accept-encoding' : `${vary}, accept-encoding`);
		}
		if (namesTag(headers['if-none-match'], tag)) {
			reply.code(304).send();
			return undefined;
		}
		reply.type('application/json; charset=utf-8');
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

function compress(text: string, coding: ContentCoding): Promise<Buffer> {
	if (coding === 'gzip') return promisify(gzip)(text, { level: LEVEL });
	return promisify(brotliCompress)(text, { params: { [constants.BROTLI_PARAM_QUALITY]: LEVEL } });
}
