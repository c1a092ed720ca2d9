import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import type { ClientConnection } from './client-connection.ts';
import { decodeError } from './error-body.ts';
import { type Body, frameKind, malformed } from './frame.ts';
import type { Encodable } from './frame-writer.ts';

interface Request {
	/** The name of the handler. */
	readonly name: string;
	readonly body: Body | Encodable;
	/** The service or group of the other instance, for errors. */
	readonly of: string;
	readonly clock: Clock;
	readonly timeoutMs: number;
}

/**
 * Sends a request that has one response.
 *
 * @throws {FlotillaError} The error of the handler; `FLOTILLA_CONNECTION_LOST` without a response.
 */
export function ask(
	connection: ClientConnection,
	{ name, body, of, clock, timeoutMs }: Request,
): Promise<Uint8Array> {
	return new Promise((resolve, reject) => {
		const lost = (): void => {
			timer.cancel();
			const message = `The connection to the instance ${connection.peer} of ${of} broke before it responded.`;
			reject(
				new FlotillaError('FLOTILLA_CONNECTION_LOST', message, { details: { interrupted: name } }),
			);
		};
		const number = connection.request(name, body, {
			frame: (kind, response) => {
				// The body is a view of a buffer that the stream may reuse.
				if (kind === frameKind.reply) resolve(response.slice());
				else if (kind === frameKind.error) reject(decodeError(response));
				else throw malformed(`its kind ${kind} is not a response to '${name}'`);
				timer.cancel();
			},
			lost,
		});
		// After the request, because that may throw and leave nothing to cancel.
		const timer = clock.setTimer(timeoutMs, () => {
			connection.cancel(number, 'FLOTILLA_DEADLINE_EXCEEDED');
			const message = `The instance ${connection.peer} of ${of} did not respond within ${timeoutMs} ms.`;
			reject(new FlotillaError('FLOTILLA_CONNECTION_LOST', message));
		});
	});
}
