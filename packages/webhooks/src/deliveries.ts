// Each attempt is a job, whose transaction logs the outcome and enqueues the next one. So the outage of a customer is
// never failed work of ours. A delivery counts its jobs in `turn`, and only the job with the latest turn moves it on.

import { type Reader, type Sql, sql } from 'flotilla';
import { z } from 'zod';
import type { Attempt, Delivery, Endpoint } from './contract.ts';
import { webhookLimits } from './limits.ts';
import {
	type DeliveryKey,
	type EndpointKey,
	endpointsOf,
	findEndpoint,
	isDelivery,
	isOfEndpoint,
	type WebhookTransaction,
} from './tables.ts';

export interface Turn extends DeliveryKey {
	readonly turn: number;
}

interface Message {
	readonly tenant: string;
	readonly messageId: string;
	readonly type: string;
	readonly body: string;
	readonly nowMs: number;
}

const Body = z.object({ body: z.string() });
const Replayed = z.object({ messageId: z.string(), turn: z.int() });
const Progress = z.object({ turn: z.int(), failures: z.int(), attempts: z.string() });

/** Creates the deliveries of a message. Those to a disabled endpoint begin as failed, so that they can be replayed. */
export async function fanOut(t: WebhookTransaction, message: Message): Promise<void> {
	const { tenant, messageId, type, body, nowMs } = message;
	for (const { id, types, state } of await endpointsOf(t, tenant)) {
		if (types !== null && !types.includes(type)) continue;
		const isPending = state !== 'disabled';
		await t.run`
			insert into webhook_deliveries (tenant, endpoint_id, message_id, type, created_at_ms,
				state, turn, failures, next_attempt_at_ms, attempts, body)
			values (${tenant}, ${id}, ${messageId}, ${type}, ${nowMs},
				${isPending ? 'pending' : 'failed'}, 0, 0, ${isPending ? nowMs : null}, '[]', ${body})`;
		if (isPending) enqueueAttempt(t, { endpointId: id, messageId, turn: 0 }, { state });
	}
}

/** Begins the deliveries that meet a condition again, and returns their number. */
export async function replay(
	t: WebhookTransaction,
	endpoint: EndpointKey & Pick<Endpoint, 'state'>,
	{ where, nowMs }: { readonly where: Sql; readonly nowMs: number },
): Promise<number> {
	const replayed = await t.all(Replayed)`
		update webhook_deliveries
		set state = 'pending', turn = turn + 1, failures = 0, next_attempt_at_ms = ${nowMs}
		where ${isOfEndpoint(endpoint)} and ${where} returning message_id, turn`;
	const { endpointId, state } = endpoint;
	for (const delivery of replayed) enqueueAttempt(t, { endpointId, ...delivery }, { state });
	return replayed.length;
}

/** Returns the request of a turn; `undefined` if the delivery has moved on or is deleted. */
export async function requestOf(t: Reader, turn: Turn, nowMs: number) {
	const [endpoint, delivery] = await Promise.all([
		findEndpoint(t, turn),
		t.first(Body)`
			select body from webhook_deliveries where ${isDelivery(turn)} and turn = ${turn.turn}`,
	]);
	if (endpoint === undefined || delivery === undefined) return undefined;
	const { url, state, secret, oldSecret, oldSecretUntilMs } = endpoint;
	const hasOld = oldSecret !== null && nowMs < (oldSecretUntilMs ?? 0);
	const secrets = hasOld ? [secret, oldSecret] : [secret];
	return { url, state, secrets, messageId: turn.messageId, body: delivery.body };
}

interface Ended {
	readonly url: string;
	readonly attempt: Attempt;
	readonly retryDelaysMs: readonly number[];
	/** Lengthens the delay, so that the retries after an outage do not arrive together: 0 to 1. */
	readonly random: number;
}

/** Logs an attempt, and decides what follows for its delivery and its endpoint. */
export async function record(t: WebhookTransaction, turn: Turn, ended: Ended): Promise<void> {
	const { url, attempt, retryDelaysMs, random } = ended;
	const [endpoint, delivery] = await Promise.all([
		findEndpoint(t, turn),
		t.first(Progress)`
			select turn, failures, attempts from webhook_deliveries where ${isDelivery(turn)}`,
	]);
	if (endpoint === undefined || delivery === undefined) return;
	const attempts = JSON.stringify(
		[...JSON.parse(delivery.attempts), attempt].slice(-webhookLimits.loggedAttempts),
	);
	const { status = 0, atMs, durationMs } = attempt;
	const hasSucceeded = status >= 200 && status < 300;
	if (delivery.turn !== turn.turn) {
		// Disabling has failed the delivery while its request was in flight, or a replay has overtaken it.
		const state = hasSucceeded
			? sql`case state when 'failed' then 'succeeded' else state end`
			: sql`state`;
		await t.run`
			update webhook_deliveries set attempts = ${attempts}, state = ${state} where ${isDelivery(turn)}`;
		return;
	}

	// A response from an earlier URL says nothing about the endpoint.
	const isCurrent = url === endpoint.url;
	const isGone = isCurrent && status === 410;
	const plannedMs = hasSucceeded || isGone ? undefined : retryDelaysMs[delivery.failures];
	const delayMs = plannedMs === undefined ? undefined : Math.ceil(plannedMs * (1 + random / 10));
	const afterFailure = delayMs === undefined ? 'failed' : 'pending';
	const state: Delivery['state'] = hasSucceeded ? 'succeeded' : afterFailure;
	const next = { endpointId: turn.endpointId, messageId: turn.messageId, turn: turn.turn + 1 };
	await t.run`
		update webhook_deliveries
		set state = ${state}, turn = ${next.turn}, failures = failures + ${hasSucceeded ? 0 : 1},
			next_attempt_at_ms = ${delayMs === undefined ? null : atMs + durationMs + delayMs},
			attempts = ${attempts}
		where ${isDelivery(turn)}`;
	if (delayMs !== undefined) enqueueAttempt(t, next, { state: 'failing', delayMs });
	if (!isCurrent) return;

	const failingMs = atMs - (endpoint.failingSinceMs ?? Number.POSITIVE_INFINITY);
	const allRetriesMs = retryDelaysMs.reduce((sum, oneMs) => sum + oneMs, 0);
	if (isGone) await disable(t, turn, 'gone');
	else if (state === 'failed' && failingMs >= allRetriesMs) await disable(t, turn, 'failing');
	else if (endpoint.state !== (hasSucceeded ? 'active' : 'failing')) {
		await t.run`
			update webhook_endpoints
			set state = ${hasSucceeded ? 'active' : 'failing'}, failing_since_ms = ${hasSucceeded ? null : atMs}
			where tenant = ${turn.tenant} and id = ${turn.endpointId}`;
	}
}

/**
 * Disables an endpoint, and fails its pending deliveries.
 *
 * @param reason Absent if the tenant has asked for it.
 */
export async function disable(
	t: WebhookTransaction,
	key: EndpointKey,
	reason?: 'gone' | 'failing' | 'backlog',
): Promise<void> {
	const { tenant, endpointId } = key;
	await t.run`
		update webhook_endpoints set state = 'disabled', failing_since_ms = null
		where tenant = ${tenant} and id = ${endpointId}`;
	await t.run`
		update webhook_deliveries set state = 'failed', turn = turn + 1, next_attempt_at_ms = null
		where ${isOfEndpoint(key)} and state = 'pending'`;
	if (reason !== undefined) t.emit.endpointDisabled({ endpointId, reason });
}

/** Enqueues a turn in the lane for the state of its endpoint. */
export function enqueueAttempt(
	t: WebhookTransaction,
	turn: Omit<Turn, 'tenant'>,
	{ state, delayMs }: Pick<Endpoint, 'state'> & { readonly delayMs?: number },
): void {
	const options = { group: turn.endpointId, ...(delayMs !== undefined && { delayMs }) };
	t.enqueue.self[state === 'active' ? 'deliver' : 'redeliver'](turn, options);
}
