import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { nodeHttp } from '@flotilla/http';
import { type ErrorCode, FlotillaError } from 'flotilla';
import { uuidV7 } from 'flotilla/internal';
import type { HandlerParts } from './handler-parts.ts';
import { fixedLimits } from './limits.ts';
import { problemOf } from './problem.ts';
import type { HttpRequest } from './request-context.ts';

/**
 * Responds to bytes that are not an HTTP request, or are too slow, and closes the connection.
 *
 * @param error The error of node:http.
 */
export function rejectConnection(
	parts: HandlerParts,
	error: NodeJS.ErrnoException,
	socket: Socket,
): void {
	const { fleet, errors } = parts;
	const response = (socket as { _httpMessage?: ServerResponse })._httpMessage;
	if (!socket.writable || error.code === 'ECONNRESET' || response?.headersSent === true) {
		socket.destroy();
		return;
	}
	const request = response?.req as HttpRequest | undefined;
	if (request?.isUploading && error.code === 'ERR_HTTP_REQUEST_TIMEOUT') return;
	if (request?.complete === true) {
		// An earlier request is in progress, and the client expects its response next. It would mistake this
		// one for it, although that request may be changing something.
		response?.once('close', () => rejectConnection(parts, error, socket));
		return;
	}
	const { clock, random } = fleet.host;
	const context = request?.context;
	const [code, message] = reasons[error.code ?? ''] ?? [
		'FLOTILLA_REQUEST_MALFORMED',
		'The request is not valid HTTP/1.1.',
	];
	const id = context?.id ?? uuidV7(clock, random);
	const problem = problemOf(new FlotillaError(code, message), id, undefined);
	const { status, headers, body } = errors.responseOf(problem, request, context?.operation);
	const head = [
		`HTTP/1.1 ${status} ${nodeHttp.STATUS_CODES[status] ?? ''}`,
		...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
		`content-length: ${Buffer.byteLength(body)}`,
		`x-request-id: ${id}`,
		'x-content-type-options: nosniff',
		'cache-control: no-store',
		'connection: close',
	];
	socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
	// Give the client time to read: closing with unread bytes would reset the connection.
	const timer = clock.setTimer(fixedLimits.rejectedBodyMs, () => socket.destroy());
	socket.once('close', () => timer.cancel());
	if (context === undefined) {
		fleet.telemetry.log('info', 'request', {
			request_id: id,
			http_response_status_code: status,
			outcome: problem.code,
		});
	} else {
		context.problemCode = problem.code;
		context.status = status;
	}
}

const reasons: Readonly<Record<string, readonly [ErrorCode, string]>> = {
	HPE_HEADER_OVERFLOW: ['FLOTILLA_HEADERS_TOO_LARGE', 'The headers exceed the size limit.'],
	ERR_HTTP_REQUEST_TIMEOUT: ['FLOTILLA_REQUEST_TIMEOUT', 'The request arrived too slowly.'],
};
