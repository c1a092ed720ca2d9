/**
 * The contract of the service that sends webhooks. It has none of the service's code, so senders and browsers import it.
 *
 * @module
 */

import { contract } from 'flotilla/client';
import { z } from 'zod';
import { webhookLimits } from './limits.ts';

const id = z.string().regex(/^[\w-]{1,64}$/);
const type = z
	.string()
	.regex(/^[\w.-]{1,100}$/)
	.describe('Such as `order.confirmed`.');
const url = z.url().max(webhookLimits.urlLength);
const types = z
	.array(type)
	.max(webhookLimits.typesPerEndpoint)
	.nullable()
	.describe('The types of the messages that the endpoint gets; `null` for all.');
// The last character before the padding has unused bits, which the library requires to be zero.
const secret = z
	.string()
	.regex(
		/^whsec_(?:[A-Za-z0-9+/]{4}){8,21}(?:[A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$/,
		'must be whsec_ and then 24 to 64 bytes in base64',
	);
const data = z
	.record(z.string(), z.json())
	.refine(
		(value) => new TextEncoder().encode(JSON.stringify(value)).length <= webhookLimits.dataBytes,
		{
			error: `must be at most ${webhookLimits.dataBytes} bytes of JSON`,
		},
	);

/** A URL of a tenant that gets its messages. */
export const Endpoint = z.object({
	id,
	url: z.string(),
	types,
	state: z
		.enum(['active', 'failing', 'disabled'])
		.describe('`failing` after a failed attempt, until one succeeds.'),
});
export type Endpoint = z.infer<typeof Endpoint>;

/** One request to an endpoint. It has a `status` or an `error`. */
export const Attempt = z.object({
	atMs: z.int(),
	durationMs: z.int(),
	status: z.int().optional(),
	response: z.string().optional().describe('The start of the body of the response.'),
	error: z
		.string()
		.optional()
		.describe('`blocked`, `timeout`, or a code of the network such as `ECONNREFUSED`.'),
});
export type Attempt = z.infer<typeof Attempt>;

/** One message for one endpoint. */
export const Delivery = z.object({
	endpointId: id,
	messageId: id.describe('The header `webhook-id` of all its requests.'),
	type,
	createdAtMs: z.int(),
	state: z.enum(['pending', 'succeeded', 'failed']),
	nextAttemptAtMs: z.int().optional(),
	attempts: z.array(Attempt).describe('The latest attempts, oldest first.'),
});
export type Delivery = z.infer<typeof Delivery>;

const OfEndpoint = z.object({ endpointId: id });
const OfDelivery = z.object({ endpointId: id, messageId: id });
const OfTurn = OfDelivery.extend({ turn: z.int() });
const Nothing = z.object({});

const ofEndpoint = { notFound: Nothing };
const invalid = z.object({ reason: z.string() });
const auth = 'webhooks';
const attempt = {
	input: OfTurn,
	idempotent: true,
	concurrencyPerGroup: webhookLimits.requestsPerEndpoint,
} as const;

/**
 * Sends messages to the endpoints of the current tenant. Services enqueue `send`. The operations with a route are for
 * the tenant's users with the scope `webhooks`. A caller without a tenant gets `FLOTILLA_FORBIDDEN`.
 */
export const Webhooks = contract('webhooks', {
	version: 1,
	description: 'Signed messages to the endpoints of a tenant.',
	queries: {
		listEndpoints: {
			description: 'List the endpoints.',
			output: z.object({ items: z.array(Endpoint) }),
			http: 'GET /webhook-endpoints',
			auth,
		},
		// No command returns the secret, because its caller might record that response.
		getSecret: {
			description: 'Get the secret with which an endpoint verifies its messages.',
			input: OfEndpoint,
			output: z.object({ secret: z.string() }),
			errors: ofEndpoint,
			http: 'GET /webhook-endpoints/{endpointId}/secret',
			auth,
		},
		listDeliveries: {
			description: 'List the deliveries to an endpoint, newest first.',
			input: OfEndpoint.extend({
				state: Delivery.shape.state.optional(),
				limit: z.int().min(1).max(100).default(20),
				cursor: z
					.string()
					.regex(/^\d{1,15}\.[\w-]{1,64}$/)
					.optional(),
			}),
			output: z.object({ items: z.array(Delivery), nextCursor: z.string().optional() }),
			errors: ofEndpoint,
			http: 'GET /webhook-endpoints/{endpointId}/deliveries',
			auth,
		},
		getDelivery: {
			description: 'Get a delivery with the body of its requests.',
			input: OfDelivery,
			output: Delivery.extend({ body: z.string() }),
			errors: ofEndpoint,
			http: 'GET /webhook-endpoints/{endpointId}/deliveries/{messageId}',
			auth,
		},
	},
	commands: {
		send: {
			description: 'Send a message to each endpoint that selects its type.',
			input: z.object({ type, data }),
			output: z.object({ messageId: id }),
		},
		createEndpoint: {
			description: 'Add an endpoint. Its secret is random, unless you give one.',
			input: z.object({ url, types: types.default(null), secret: secret.optional() }),
			output: Endpoint,
			errors: { invalid, tooManyEndpoints: z.object({ limit: z.int() }) },
			http: 'POST /webhook-endpoints',
			auth,
		},
		updateEndpoint: {
			description: 'Change, disable or enable an endpoint.',
			input: OfEndpoint.extend({
				url: url.optional(),
				types: types.optional(),
				isEnabled: z.boolean().optional(),
			}),
			output: Endpoint,
			errors: { ...ofEndpoint, invalid },
			http: 'PATCH /webhook-endpoints/{endpointId}',
			auth,
		},
		deleteEndpoint: {
			description: 'Delete an endpoint with its deliveries, also the pending ones.',
			input: OfEndpoint,
			errors: ofEndpoint,
			http: 'DELETE /webhook-endpoints/{endpointId}',
			auth,
		},
		rotateSecret: {
			description: 'Replace the secret. For 24 hours, requests are signed with the old one too.',
			input: OfEndpoint,
			errors: ofEndpoint,
			http: 'POST /webhook-endpoints/{endpointId}:rotate-secret',
			auth,
		},
		replay: {
			description: 'Deliver a message again now, with the same id and body, and with new retries.',
			input: OfDelivery,
			errors: { ...ofEndpoint, disabled: Nothing },
			http: 'POST /webhook-endpoints/{endpointId}/deliveries/{messageId}:replay',
			auth,
		},
		replayFailed: {
			description: 'Replay the oldest failed deliveries from a time on, at most 1,000 in one call.',
			input: OfEndpoint.extend({ sinceMs: z.int().min(0).default(0) }),
			output: z.object({ count: z.int(), hasMore: z.boolean() }),
			errors: { ...ofEndpoint, disabled: Nothing },
			http: 'POST /webhook-endpoints/{endpointId}:replay-failed',
			auth,
		},
		// Two lanes, so that failing endpoints never take the slots of working ones.
		deliver: { ...attempt, description: 'Internal: an attempt at an active endpoint.' },
		redeliver: {
			...attempt,
			description: 'Internal: a retry, or an attempt at a failing endpoint.',
		},
		sweep: { description: 'Internal: find the logs that are too old or too long.' },
		prune: {
			description: 'Internal: shorten the log of an endpoint.',
			input: OfEndpoint,
			idempotent: true,
			concurrency: 2,
		},
	},
	events: {
		endpointDisabled: {
			description: 'The service has disabled an endpoint, whose tenant should hear of it.',
			data: OfEndpoint.extend({ reason: z.enum(['gone', 'failing', 'backlog']) }),
			key: 'endpointId',
		},
	},
});
