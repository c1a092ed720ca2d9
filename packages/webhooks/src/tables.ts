import { type Migration, type Reader, type Sql, sql, type Transaction } from 'flotilla';
import { z } from 'zod';
import { Delivery, Endpoint, type Webhooks } from './contract.ts';

export const migrations: readonly Migration[] = [
	{
		name: '0001-webhooks',
		sql: `
			create table webhook_endpoints (
				tenant text not null,
				id text not null,
				url text not null,
				types text not null,
				state text not null,
				failing_since_ms bigint,
				secret text not null,
				old_secret text,
				old_secret_until_ms bigint,
				created_at_ms bigint not null,
				primary key (tenant, id));
			create table webhook_deliveries (
				tenant text not null,
				endpoint_id text not null,
				message_id text not null,
				type text not null,
				created_at_ms bigint not null,
				state text not null,
				turn bigint not null,
				failures bigint not null,
				next_attempt_at_ms bigint,
				attempts text not null,
				body text not null,
				primary key (tenant, endpoint_id, message_id));
			create index webhook_deliveries_by_time
				on webhook_deliveries (tenant, endpoint_id, created_at_ms, message_id);`,
	},
];

export type WebhookTransaction = Transaction<typeof Webhooks, { self: typeof Webhooks }>;

export interface EndpointKey {
	readonly tenant: string;
	readonly endpointId: string;
}

export interface DeliveryKey extends EndpointKey {
	readonly messageId: string;
}

export const EndpointRow = z.object({
	id: z.string(),
	url: z.string(),
	types: z.string(),
	state: Endpoint.shape.state,
	failingSinceMs: z.int().nullable(),
	secret: z.string(),
	oldSecret: z.string().nullable(),
	oldSecretUntilMs: z.int().nullable(),
});
export type EndpointRow = z.infer<typeof EndpointRow>;

export const DeliveryRow = z.object({
	endpointId: z.string(),
	messageId: z.string(),
	type: z.string(),
	createdAtMs: z.int(),
	state: Delivery.shape.state,
	nextAttemptAtMs: z.int().nullable(),
	attempts: z.string(),
});

export function findEndpoint(
	t: Reader,
	{ tenant, endpointId }: EndpointKey,
): Promise<EndpointRow | undefined> {
	return t.first(EndpointRow)`
		select * from webhook_endpoints where tenant = ${tenant} and id = ${endpointId}`;
}

export async function endpointsOf(t: Reader, tenant: string): Promise<Endpoint[]> {
	const rows = await t.all(EndpointRow)`
		select * from webhook_endpoints where tenant = ${tenant} order by created_at_ms, id`;
	return rows.map(toEndpoint);
}

export function toEndpoint({ id, url, types, state }: EndpointRow): Endpoint {
	return { id, url, types: JSON.parse(types), state };
}

export function toDelivery(row: z.infer<typeof DeliveryRow>): Delivery {
	const { nextAttemptAtMs, attempts, ...rest } = row;
	return {
		...rest,
		...(nextAttemptAtMs !== null && { nextAttemptAtMs }),
		attempts: JSON.parse(attempts),
	};
}

/** The condition for the deliveries to one endpoint. */
export function isOfEndpoint({ tenant, endpointId }: EndpointKey): Sql {
	return sql`tenant = ${tenant} and endpoint_id = ${endpointId}`;
}

/** The condition for one delivery. */
export function isDelivery(key: DeliveryKey): Sql {
	return sql`${isOfEndpoint(key)} and message_id = ${key.messageId}`;
}
