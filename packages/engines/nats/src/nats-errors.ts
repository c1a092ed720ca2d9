import { JetStreamApiCodes } from '@nats-io/jetstream';
import { FlotillaError } from 'flotilla';

/** The code of JetStream for a message beyond `max_msg_size` of its stream. */
const MESSAGE_TOO_LARGE = 10_054;

type NatsError = Error & { readonly code?: unknown };

/** Distinguishes the failure of one event from an outage. */
export function publishError(subject: string, cause: unknown): FlotillaError {
	const { name, code, message } = cause as NatsError;
	if (code === MESSAGE_TOO_LARGE || message.includes('max_payload')) {
		const text = `NATS rejected an event for '${subject}'. Raise max_payload of the server or max_msg_size of the stream, or drop the event.`;
		return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', text, { cause });
	}
	// The client uses this name forevery request that gets no response.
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
