import { JetStreamApiCodes } from '@nats-io/jetstream';
import { FlotillaError } from 'flotilla';

/** The code of JetStream for a message beyond `max_msg_size` of its stream. */
const MESSAGE_TOO_LARGE = 10_054;

type NatsError = Error & { readonly code?: unknown };

/** Distinguishes the failure of one event from an outage. */
export function isTooLarge(cause: unknown): boolean {
	const { code, message } = cause as NatsError;
	return code === MESSAGE_TOO_LARGE || message.includes('max_payload');
}

export function tooLarge(
	subject: string,
	details: { readonly bytes: number; readonly limitBytes: number },
	cause: unknown,
): FlotillaError {
	const message = `NATS rejected an event of ${details.bytes} bytes for '${subject}'; the limit is ${details.limitBytes} with its headers. Raise max_payload of the server or max_msg_size of the stream, and retry the event, or discard it.`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message, { details, cause });
}

export function publishError(subject: string, cause: unknown): FlotillaError {
	const { name, message } = cause as NatsError;
	// The client uses this name for every request that gets no response.
	if (name === 'JetStreamNotEnabled') return noStream(subject);
	const text = `NATS did not confirm an event: ${message}`;
	return new FlotillaError('FLOTILLA_UNAVAILABLE', text, { cause, effect: 'unknown' });
}

export function noStream(subject: string): FlotillaError {
	const message = `No single stream of NATS stores '${subject}'. Create one, or add it to 'streams' of nats().`;
	return new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/** Resolves with `undefined` if the stream that a request names does not exist. */
export async function unlessMissing<T>(request: Promise<T>): Promise<T | undefined> {
	try {
		return await request;
	} catch (error) {
		if ((error as NatsError).code === JetStreamApiCodes.StreamNotFound) return undefined;
		throw error;
	}
}
