import type { IncomingMessage, ServerResponse } from 'node:http';
import { nodeHttp } from '@flotilla/http';
import type { Clock } from 'flotilla/engine';
import { fixedLimits } from './limits.ts';

/**
 * Makes the response to CONNECT or an upgrade, for which node:http provides only the socket. The connection ends after
 * it, so later bytes never count as requests.
 *
 * @param respond Called after the earlier responses on the connection, unless it has ended by then.
 */
export function withLastResponse(
	request: IncomingMessage,
	clock: Clock,
	respond: (response: ServerResponse) => void,
): void {
	const { socket } = request;
	// node:http has removed its listeners, and an error without a listener ends the process.
	socket.on('error', () => {});
	const current = () => (socket as { _httpMessage?: ServerResponse | null })._httpMessage;
	socket.on('drain', () => current()?.emit('drain'));
	socket.on('timeout', () => socket.destroy());
	socket.on('end', () => socket.end());
	const begin = (): void => {
		if (!socket.writable) {
			socket.destroy();
			return;
		}
		const earlier = current();
		if (earlier) {
			earlier.once('close', begin);
			return;
		}
		const response = new nodeHttp.ServerResponse(request);
		response.assignSocket(socket);
		response.shouldKeepAlive = false;
		response.on('finish', () => {
			// Give the client time to read: closing with unread bytes would reset the connection.
			socket.resume().end();
			const timer = clock.setTimer(fixedLimits.rejectedBodyMs, () => socket.destroy());
			socket.once('close', () => timer.cancel());
		});
		respond(response);
	};
	begin();
}
