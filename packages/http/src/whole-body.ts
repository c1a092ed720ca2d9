import type { IncomingMessage } from 'node:http';

/** Reads a body that has arrived completely, and so needs no stream. Returns `undefined` for any other. */
export function takeWholeBody(request: IncomingMessage): Buffer | undefined {
	const { readableLength, headers } = request;
	if (readableLength === 0 || readableLength !== Number(headers['content-length'])) {
		return undefined;
	}
	const whole: Buffer = request.read(readableLength);
	request.resume();
	// The response may be ready before the parser of node:http has come to the end of the request.
	if (request.httpVersionMajor === 1) request.complete = true;
	return whole;
}
