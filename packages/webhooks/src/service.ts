import { type Reader, type Service, service, sql } from 'flotilla';
import { z } from 'zod';
import { Webhooks } from './contract.ts';
import {
	disable,
	enqueueAttempt,
	fanOut,
	record,
	replay,
	requestOf,
	type Turn,
} from './deliveries.ts';
import { Destinations } from './destinations.ts';
import { webhookLimits } from './limits.ts';
import { completeOptions, networksIn, Settings, type WebhookOptions } from './options.ts';
import { overgrownLogs, prune } from './retention.ts';
import { Sender } from './sender.ts';
import {
	DeliveryRow,
	endpointsOf,
	findEndpoint,
	isDelivery,
	isOfEndpoint,
	migrations,
	toDelivery,
	toEndpoint,
} from './tables.ts';

type Lane = 'deliver' | 'redeliver';

const DeliveryWithBody = DeliveryRow.extend({ body: z.string() });
const MessageId = z.object({ messageId: z.string() });

/**
 * Creates the service that implements `Webhooks`. List it in the app. Its settings `allowedNetworks` and `allowHttp` let it
 * reach other URLs than those with `https` and a public address.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is invalid.
 * @example
 * export default app('shop', [orders, webhooks()]);
 */
export function webhooks(options: WebhookOptions = {}): Service {
	const { sharded, resolver, timeoutMs, retryDelaysMs, ...bounds } = completeOptions(options);
	const { endpointsPerTenant, deliveriesPerEndpoint, retentionMs } = bounds;
	const needs = { self: Webhooks };
	const declared = { needs, migrations, settings: Settings, ...(sharded && { sharded }) };

	return service(Webhooks, declared, ({ read, tx, requireTenant, crypto, settings }) => {
		const allowedNetworks = networksIn(settings.allowedNetworks);
		const destinations = new Destinations({ allowedNetworks, allowHttp: settings.allowHttp });
		const sender = new Sender({ destinations, resolver, timeoutMs });
		const newSecret = () => `whsec_${Buffer.from(crypto.randomBytes(32)).toString('base64')}`;
		const logBounds = () => ({ nowMs: Date.now(), retentionMs, deliveriesPerEndpoint });

		async function endpointOf(
			t: Reader,
			endpointId: string,
			errors: { notFound(data: Record<string, never>): Error },
		) {
			const key = { tenant: requireTenant(), endpointId };
			const row = await findEndpoint(t, key);
			if (row === undefined) throw errors.notFound({});
			return { ...key, ...row };
		}

		function checkedUrl(url: string, invalid: (data: { reason: string }) => Error): string {
			const reason = destinations.problemOf(url);
			if (reason !== undefined) throw invalid({ reason });
			return new URL(url).href;
		}

		async function attempt(
			input: Omit<Turn, 'tenant'>,
			signal: AbortSignal,
			lane: Lane,
		): Promise<void> {
			const turn = { ...input, tenant: requireTenant() };
			const request = await read((t) => requestOf(t, turn, Date.now()));
			if (request === undefined) return;
			// The backlog of an endpoint that has begun to fail leaves the lane of the working ones.
			if (lane === 'deliver' && request.state !== 'active') {
				return tx((t) => enqueueAttempt(t, input, request));
			}
			const attempt = await sender.post(request, signal);
			const ended = { url: request.url, attempt, retryDelaysMs, random: Math.random() };
			await tx((t) => record(t, turn, ended));
		}

		return {
			queries: {
				listEndpoints: async () => ({
					items: await read((t) => endpointsOf(t, requireTenant())),
				}),
				getSecret: async ({ endpointId }, { errors }) => {
					const { secret } = await read((t) => endpointOf(t, endpointId, errors));
					return { secret };
				},
				listDeliveries: ({ endpointId, state, limit, cursor }, { errors }) =>
					read(async (t) => {
						const endpoint = await endpointOf(t, endpointId, errors);
						const [atMs, messageId = ''] = cursor?.split('.') ?? [];
						const rows = await t.all(DeliveryRow)`
							select endpoint_id, message_id, type, created_at_ms, state, next_attempt_at_ms, attempts
							from webhook_deliveries where ${isOfEndpoint(endpoint)}
								${state ? sql`and state = ${state}` : sql``}
								${cursor ? sql`and (created_at_ms, message_id) < (${Number(atMs)}, ${messageId})` : sql``}
							order by created_at_ms desc, message_id desc limit ${limit + 1}`;
						const items = rows.slice(0, limit).map(toDelivery);
						const last = items.at(-1);
						if (last === undefined || rows.length <= limit) return { items };
						return { items, nextCursor: `${last.createdAtMs}.${last.messageId}` };
					}),
				getDelivery: async (input, { errors }) => {
					const key = { ...input, tenant: requireTenant() };
					const row = await read(
						(t) =>
							t.first(DeliveryWithBody)`select * from webhook_deliveries where ${isDelivery(key)}`,
					);
					if (row === undefined) throw errors.notFound({});
					return { ...toDelivery(row), body: row.body };
				},
			},
			commands: {
				send: ({ type, data }, { commandId }) => {
					const [now, messageId] = [new Date(), `msg_${commandId}`];
					const body = JSON.stringify({ type, timestamp: now, data });
					return tx(async (t) => {
						const tenant = requireTenant();
						await fanOut(t, { tenant, messageId, type, body, nowMs: now.getTime() });
						return { messageId };
					});
				},
				createEndpoint: ({ types, secret = newSecret(), ...input }, { errors, commandId }) =>
					tx(async (t) => {
						const tenant = requireTenant();
						const [id, url] = [`ep_${commandId}`, checkedUrl(input.url, errors.invalid)];
						if ((await endpointsOf(t, tenant)).length >= endpointsPerTenant) {
							throw errors.tooManyEndpoints({ limit: endpointsPerTenant });
						}
						await t.run`
							insert into webhook_endpoints (tenant, id, url, types, state, secret, created_at_ms)
							values (${tenant}, ${id}, ${url}, ${JSON.stringify(types)}, 'active', ${secret}, ${Date.now()})`;
						return { id, url, types, state: 'active' as const };
					}),
				updateEndpoint: ({ endpointId, isEnabled, ...input }, { errors }) =>
					tx(async (t) => {
						const old = await endpointOf(t, endpointId, errors);
						const url = input.url === undefined ? old.url : checkedUrl(input.url, errors.invalid);
						const types = input.types === undefined ? old.types : JSON.stringify(input.types);
						const isFresh = old.state === 'disabled' ? isEnabled === true : url !== old.url;
						await t.run`
							update webhook_endpoints set url = ${url}, types = ${types}
								${isFresh ? sql`, state = 'active', failing_since_ms = null` : sql``}
							where tenant = ${old.tenant} and id = ${endpointId}`;
						if (isEnabled === false) await disable(t, old);
						return toEndpoint(await endpointOf(t, endpointId, errors));
					}),
				deleteEndpoint: ({ endpointId }, { errors }) =>
					tx(async (t) => {
						const endpoint = await endpointOf(t, endpointId, errors);
						await t.run`delete from webhook_deliveries where ${isOfEndpoint(endpoint)}`;
						await t.run`
							delete from webhook_endpoints where tenant = ${endpoint.tenant} and id = ${endpointId}`;
					}),
				rotateSecret: ({ endpointId }, { errors }) =>
					tx(async (t) => {
						const { tenant } = await endpointOf(t, endpointId, errors);
						await t.run`
							update webhook_endpoints set old_secret = secret, secret = ${newSecret()},
								old_secret_until_ms = ${Date.now() + webhookLimits.secretOverlapMs}
							where tenant = ${tenant} and id = ${endpointId}`;
					}),
				replay: ({ endpointId, messageId }, { errors }) =>
					tx(async (t) => {
						const endpoint = await endpointOf(t, endpointId, errors);
						if (endpoint.state === 'disabled') throw errors.disabled({});
						const where = sql`message_id = ${messageId}`;
						const count = await replay(t, endpoint, { where, nowMs: Date.now() });
						if (count === 0) throw errors.notFound({});
					}),
				replayFailed: ({ endpointId, sinceMs }, { errors }) =>
					tx(async (t) => {
						const endpoint = await endpointOf(t, endpointId, errors);
						if (endpoint.state === 'disabled') throw errors.disabled({});
						const failed = sql`
							select message_id from webhook_deliveries
							where ${isOfEndpoint(endpoint)} and state = 'failed' and created_at_ms >= ${sinceMs}
							order by created_at_ms, message_id`;
						const where = sql`message_id in (${failed} limit ${webhookLimits.batchSize})`;
						const count = await replay(t, endpoint, { where, nowMs: Date.now() });
						return { count, hasMore: (await t.first(MessageId)`${failed} limit 1`) !== undefined };
					}),
				deliver: (turn, { signal }) => attempt(turn, signal, 'deliver'),
				redeliver: (turn, { signal }) => attempt(turn, signal, 'redeliver'),
				sweep: async () => {
					// The scan reads the logs of all tenants, so in the transaction it would conflict with every delivery.
					const logs = await read((t) => overgrownLogs(t, logBounds()));
					await tx((t) => {
						for (const { tenant, endpointId } of logs)
							t.enqueue.self.prune({ endpointId }, { tenant });
					});
				},
				prune: ({ endpointId }) =>
					tx((t) => prune(t, { tenant: requireTenant(), endpointId }, logBounds())),
			},
			schedules: { sweep: { everyMs: 3_600_000 } },
			stop: () => sender.close(),
		};
	});
}
