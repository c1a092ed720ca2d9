/**
 * Verifies the webhooks of a sender that follows Standard Webhooks.
 *
 * @module
 */

import { FlotillaError } from 'flotilla';
import { Webhook } from 'standardwebhooks';

/** A message whose signature is valid. */
export interface ReceivedWebhook {
	/** The same in each repetition of the message. Use it as the idempotency key. */
	readonly id: string;
	/** The parsed JSON of the body. Check it with a schema. */
	readonly payload: unknown;
}

/**
 * Returns a function that reads and verifies a request. That function rejects with `FLOTILLA_UNAUTHENTICATED` if no secret
 * has signed the request or its timestamp is over 5 minutes off, and with `FLOTILLA_INPUT_INVALID` if the body is not JSON.
 *
 * @param secrets `whsec_…`, or several with commas between them during a rotation.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a secret is missing or malformed.
 * @example
 * const verify = webhookVerifier(process.env.PAYMENTS_SECRET);
 * const { id, payload } = await verify(request);
 */
export function webhookVerifier(
	secrets: string | undefined,
): (request: Request) => Promise<ReceivedWebhook> {
	const keys = (secrets ?? '').split(',').map(keyOf);
	return async (request) => {
		const body = Buffer.from(await request.arrayBuffer());
		const headers = Object.fromEntries(request.headers);
		let problem = '';
		const isSigned = keys.some((key) => {
			try {
				key.verify(body, headers, { jsonParse: false });
				return true;
			} catch (error) {
				problem = (error as Error).message;
				return false;
			}
		});
		if (!isSigned) {
			throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', `The webhook is rejected: ${problem}.`);
		}
		try {
			return { id: headers['webhook-id'] as string, payload: JSON.parse(body.toString()) };
		} catch {
			throw new FlotillaError('FLOTILLA_INPUT_INVALID', 'The body of the webhook is not JSON.');
		}
	};
}

function keyOf(secret: string): Webhook {
	try {
		return new Webhook(secret);
	} catch {
		// The error of the library may quote the secret.
		const message = 'The secret of a webhook is missing, or is not whsec_ and then base64.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
}
