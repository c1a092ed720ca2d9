import { createGunzip } from 'node:zlib';
import { type Bound, malformed } from '@flotilla/http';
import { FRAME_HEAD_BYTES } from '@flotilla/http/grpc';
import { isFlotillaError } from 'flotilla';
import type { RequestBodies } from '../request-bodies.ts';
import type { AnyContext, RequestContext } from '../request-context.ts';
import type { GrpcExchange } from './grpc-exchange.ts';

/** The context of a gRPC call. */
export type CallContext = RequestContext<GrpcExchange, GrpcExchange>;

/**
 * Receives the only message of a call, and decompresses it. Both forms count as its body.
 *
 * @param bytes The limit of each form.
 * @throws {FlotillaError} What `RequestBodies.receive` and `GrpcCall.onlyMessage` throw.
 */
export async function receiveMessage(
	context: CallContext,
	bodies: RequestBodies,
	bytes: Bound,
): Promise<Buffer> {
	const body = await bodies.receive(context, { ...bytes, max: bytes.max + FRAME_HEAD_BYTES });
	const { message, isGzipped } = context.request.call.onlyMessage(body, bytes.max);
	return isGzipped ? decompressed(message, context, { bodies, bytes }) : message;
}

/** Decompresses a message, which counts as a further body of its request. */
export async function decompressed(
	message: Buffer,
	{ response, client }: AnyContext,
	{ bodies, bytes }: { readonly bodies: RequestBodies; readonly bytes: Bound },
): Promise<Buffer> {
	const gunzip = Object.assign(createGunzip().end(message), { headers: {}, aborted: false });
	try {
		return await bodies.receive({ request: gunzip, response, client }, bytes);
	} catch (error) {
		if (isFlotillaError(error)) throw error;
		return malformed('The message is not compressed with gzip, although the request says so.');
	} finally {
		// A few kilobytes can expand to gigabytes.
		gunzip.destroy();
	}
}
