import { type Reader, sql } from 'flotilla';
import { z } from 'zod';
import { disable } from './deliveries.ts';
import { webhookLimits } from './limits.ts';
import { type EndpointKey, findEndpoint, isOfEndpoint, type WebhookTransaction } from './tables.ts';

interface Bounds {
	readonly nowMs: number;
	readonly retentionMs: number;
	readonly deliveriesPerEndpoint: number;
}

const Key = z.object({ tenant: z.string(), endpointId: z.string() });
const Position = z.object({ createdAtMs: z.int(), messageId: z.string() });

/** Finds the endpoints of all tenants whose logs exceed a bound. */
export function overgrownLogs(t: Reader, bounds: Bounds): Promise<readonly EndpointKey[]> {
	return t.all(Key)`
		select tenant, endpoint_id from webhook_deliveries group by tenant, endpoint_id
		having min(created_at_ms) < ${bounds.nowMs - bounds.retentionMs}
			or count(*) > ${bounds.deliveriesPerEndpoint}
		order by min(created_at_ms) limit ${webhookLimits.sweptEndpoints}`;
}

/** Deletes a batch of the finished deliveries beyond the bounds, and enqueues the next batch. */
export async function prune(
	t: WebhookTransaction,
	key: EndpointKey,
	{ nowMs, retentionMs, deliveriesPerEndpoint }: Bounds,
): Promise<void> {
	const firstBeyond = (condition = sql``) => t.first(Position)`
		select created_at_ms, message_id from webhook_deliveries where ${isOfEndpoint(key)} ${condition}
		order by created_at_ms desc, message_id desc limit 1 offset ${deliveriesPerEndpoint}`;
	// The retries of one dead endpoint must not fill the queue that all tenants share.
	const failingSinceMs = (await findEndpoint(t, key))?.failingSinceMs ?? nowMs;
	const isDown = nowMs - failingSinceMs >= webhookLimits.backlogGraceMs;
	if (isDown && (await firstBeyond(sql`and state = 'pending'`)) !== undefined) {
		await disable(t, key, 'backlog');
	}
	const oldestMs = nowMs - retentionMs;
	const beyond = await firstBeyond();
	const { createdAtMs, messageId } =
		beyond !== undefined && beyond.createdAtMs >= oldestMs
			? beyond
			: { createdAtMs: oldestMs, messageId: '' };
	const { changes } = await t.run`
		delete from webhook_deliveries where ${isOfEndpoint(key)} and message_id in (
			select message_id from webhook_deliveries
			where ${isOfEndpoint(key)} and state <> 'pending'
				and (created_at_ms, message_id) <= (${createdAtMs}, ${messageId})
			order by created_at_ms, message_id limit ${webhookLimits.batchSize})`;
	if (changes === webhookLimits.batchSize) t.enqueue.self.prune({ endpointId: key.endpointId });
}
