import { tenantOf } from '../../../context/origin.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { homeShard, onShard, serviceName } from '../../../host/registry.ts';
import type { Peers } from '../../../transport/discovery/peers.ts';
import { bareMessage } from '../../../transport/error-body.ts';
import { isOutage } from '../model/delivery-retries.ts';
import {
	type EventMessage,
	encodeEvent,
	encodeSubscribe,
	type SubscribeMessage,
} from '../model/event-messages.ts';

/** Delivers an event to an instance of its subscriber. If that is sharded, the instance serves the event's tenant. */
export async function deliverElsewhere(peers: Peers, event: EventMessage): Promise<void> {
	const service = event.subscriber;
	const tenant = peers.routes.isSharded(service) ? tenantOf(event.context) : undefined;
	try {
		await peers.requestFor({ service, tenant }, 'event', encodeEvent(event));
	} catch (cause) {
		if (!peers.routes.isSharded(service) || !isOutage(cause)) throw cause;
		// The other shards and tenants go on, so the key must not hold up the cursor.
		const error = cause as FlotillaError;
		const details = { ...error.details, isOfOneItem: true, notStarted: true };
		throw new FlotillaError(error.code, bareMessage(error), { details, cause });
	}
}

/**
 * Records a subscription in each database of its emitter. An instance of a sharded one responds with the shards that it
 * knows. The home shard lists them after it has recorded the subscription, and hands that on to those which join later.
 */
export async function subscribeOnAllShards(
	peers: Peers,
	subscription: SubscribeMessage,
): Promise<void> {
	const { emitter } = subscription;
	const send = async (service: string): Promise<string> =>
		new TextDecoder().decode(
			await peers.request({ service }, 'subscribe', encodeSubscribe(subscription)),
		);
	if (!peers.routes.isSharded(serviceName(emitter)) && (await send(emitter)) === '') return;
	const shards: readonly number[] = JSON.parse(await send(onShard(emitter, homeShard)));
	const others = shards.filter((shard) => shard !== homeShard);
	await Promise.all(others.map((shard) => send(onShard(emitter, shard))));
}
