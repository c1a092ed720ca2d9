import type { Encodable } from '../transport/frame-writer.ts';
import { type CallRequest, encodeRequest } from './call-request.ts';

/** The body of a call for a raw peer, with only the fields that a test names. */
export function rawCall(fields: Partial<CallRequest> & Pick<CallRequest, 'to'>): Encodable {
	return encodeRequest({ depth: 0, ...fields });
}

export function encoded(body: Encodable): Buffer {
	const bytes = Buffer.alloc(body.sizeBytes, 0xee);
	body.writeTo(bytes, 0);
	return bytes;
}
