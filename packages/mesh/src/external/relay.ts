import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { ambiguityOf, type HeaderFields, malformed, malformedHead } from '@flotilla/http';
import { type ForwarderOptions, isUpstreamFailure } from '@flotilla/http/proxy';
import { errorTable, FlotillaError, isFlotillaError } from 'flotilla';
import type { Clock } from 'flotilla/engine';
import { bareMessage, transportLimits } from 'flotilla/internal';
import { meshLimits } from '../limits.ts';

/** The header that identifies the calling service to an app. */
export const peerHeader = 'flotilla-peer';

/** Marks the response of a proxy that could not reach its app, which has therefore seen nothing. */
export const unreachableHeader = 'flotilla-unreachable';

/** Removes the mark, which only a proxy may set and only the next proxy needs. */
export function withoutMark({ [unreachableHeader]: _, ...headers }: HeaderFields): HeaderFields {
	return headers;
}

/** The options that both directions of a proxy share. */
export function forwarderOptions(clock: Clock): Omit<ForwarderOptions, 'reusesConnections'> {
	return {
		clock,
		connections: meshLimits.proxyConnections,
		waiting: meshLimits.proxyConnections,
		connectMs: transportLimits.connectTimeoutMs,
		failoverConnectMs: transportLimits.connectTimeoutMs,
		responseIdleMs: meshLimits.proxyIdleMs,
		stallMs: meshLimits.proxyIdleMs,
	};
}

/** Rejects requests that two servers could read differently, and forwards the others. Sends errors as problems (RFC 9457). */
export function relay(
	forward: (request: IncomingMessage, response: ServerResponse) => Promise<void>,
): RequestListener {
	return async (request, response) => {
		try {
			const problem = malformedHead(request) ?? ambiguityOf(request.url ?? '');
			if (problem !== undefined) malformed(problem);
			await forward(request, response);
		} catch (error) {
			sendProblem(response, failureOf(error));
		}
	};
}

type Failure = Pick<FlotillaError, 'code' | 'message' | 'effect'>;

/**
 * Callers get the same codes as for a call between two processes of the mesh, but not their remedies: an external app may
 * ignore idempotency keys.
 */
function failureOf(thrown: unknown): Failure {
	const error = isFlotillaError(thrown)
		? thrown
		: new FlotillaError('FLOTILLA_UPSTREAM_FAILED', `${(thrown as Error).message}.`);
	if (!isUpstreamFailure(error)) return error;
	const code = error.effect === 'none' ? 'FLOTILLA_UNAVAILABLE' : 'FLOTILLA_CONNECTION_LOST';
	const { remedy } = errorTable.FLOTILLA_UPSTREAM_FAILED;
	return { code, message: `${code}: ${bareMessage(error)} ${remedy}`, effect: error.effect };
}

function sendProblem(response: ServerResponse, { code, message, effect }: Failure): void {
	if (response.headersSent) {
		response.destroy();
		return;
	}
	const { status } = errorTable[code];
	// Closing with an unread body could reset the connection before the other proxy has read the mark.
	if (!response.hasHeader(unreachableHeader)) response.setHeader('connection', 'close');
	response.writeHead(status, { 'content-type': 'application/problem+json' });
	response.end(JSON.stringify({ status, code, detail: message, effect }));
}
