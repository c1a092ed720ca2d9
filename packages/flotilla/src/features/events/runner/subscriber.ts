import { stackOf } from '../../../call/failure.ts';
import type { Logger } from '../../../call/logger.ts';
import { backgroundContext } from '../../../context/background.ts';
import { runInContext } from '../../../context/current.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { readOrigin } from '../../../context/origin.ts';
import { TraceContext } from '../../../context/trace-context.ts';
import type { EventType } from '../../../contract/compile-events.ts';
import { stringOf } from '../../../errors/error-text.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Host } from '../../../host/host.ts';
import type {
	AnyImplementation,
	AnySubscriber,
	AnySubscription,
	Service,
} from '../../../service/service.ts';
import type { Activity, Telemetry } from '../../../telemetry/telemetry.ts';
import type { IdempotencyRecord } from '../../../work/idempotency-record.ts';
import { recordExpiry } from '../../../work/idempotency-record.ts';
import {
	problemOfRetryPolicy,
	type RetryPolicy,
	storablePolicy,
} from '../../../work/retry-policy.ts';
import type { UnitOfWork } from '../../../work/unit-of-work.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { splitPersonal } from '../model/personal-fields.ts';
import { inCurrentVersion, readData } from '../model/stored-data.ts';
import { countLost } from './broadcaster.ts';
import { respectingErasure } from './erasing-subscriber.ts';
import type { Subscriber } from './reader-parts.ts';

export interface SubscriptionParts {
	readonly service: Service;
	readonly implementation: AnyImplementation;
	readonly unit: UnitOfWork | undefined;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly logger: Logger;
}

/** The subscription of a service to one event. */
export interface Subscription extends Subscriber {
	readonly retry?: RetryPolicy | undefined;
	/** Whether each delivery is a transaction of the subscriber. */
	readonly isRecorded?: boolean;
}

const seen: IdempotencyRecord = { inputDigest: '', outcome: 'seen', value: undefined };

interface Subscribed {
	readonly type: EventType;
	readonly handler: AnySubscriber;
	readonly activity: Activity;
	readonly retry: RetryPolicy | undefined;
}

/**
 * The subscriptions of a service, by address of the event. One subscriber handles them all, so that
 * different events of one key keep their order.
 */
export function subscriptionsOf(parts: SubscriptionParts): ReadonlyMap<string, Subscription> {
	const { service, implementation, telemetry } = parts;
	if (service.outbound !== undefined) return forwarded(parts, service.outbound.events);
	const subscribed = new Map<string, Subscribed>();
	for (const [need, handlers] of Object.entries(implementation.on ?? {})) {
		const emitter = service.needs[need];
		for (const [name, given] of Object.entries(handlers ?? {})) {
			const type = emitter?.events.get(name) as EventType;
			if (subscribed.has(type.address)) {
				throw new FlotillaError(
					'FLOTILLA_SERVICE_INVALID',
					`The service '${service.contract.name}' has two handlers for ${type.address}, under different names in \`needs\`. Merge them.`,
				);
			}
			const { handler, retry } = checked(service, type, given);
			const activity = telemetry.activity({
				name: `${service.contract.name} on ${type.address}`,
				kind: 'consumer',
				service: service.contract.name,
				peer: type.service,
				metric: 'messaging.process.duration',
				help: 'Duration of the delivery of events to a subscriber.',
				labels: {
					'messaging.destination.name': type.address,
					'messaging.consumer.group.name': service.contract.name,
				},
				message: 'delivery',
			});
			subscribed.set(type.address, {
				type,
				handler: service.server ? handler : respectingErasure(type, handler),
				activity,
				retry,
			});
		}
	}
	const needsRecords = [...subscribed.values()].some(({ type }) => type.reach === 'durable');
	if (needsRecords && parts.unit === undefined) {
		throw new FlotillaError(
			'FLOTILLA_SERVICE_INVALID',
			`The service '${service.contract.name}' subscribes to events, but has no database to record them.`,
		);
	}
	const subscriber = subscriberOf(parts, subscribed);
	return new Map(
		[...subscribed].map(([address, { retry, type }]) => [
			address,
			{ ...subscriber, retry, isRecorded: type.reach === 'durable' && !service.server },
		]),
	);
}

/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID` */
function checked(
	{ contract }: Service,
	type: EventType,
	given: AnySubscription,
): Pick<Subscribed, 'handler' | 'retry'> {
	const invalid = (problem: string): FlotillaError => {
		const message = `The subscriber of '${contract.name}' to ${type.address} is invalid: ${problem}.`;
		return new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	};
	if (typeof given === 'function') return { handler: given, retry: undefined };
	const { handler, retry, ...others } = given ?? {};
	if (typeof handler !== 'function' || Object.keys(others).length > 0) {
		throw invalid('it must be a function, or { handler, retry }');
	}
	if (retry === undefined) return { handler, retry };
	if (type.reach !== 'durable')
		throw invalid("events that reach 'every instance' are never retried");
	const problem = problemOfRetryPolicy(retry);
	if (problem !== undefined) throw invalid(problem);
	return { handler, retry: storablePolicy(retry) };
}

/**
 * An outbound connector records nothing: the readers of its broker drop duplicates. It upcasts events first, because it knows their
 * personal fields only by their current names.
 */
function forwarded(
	{ service, implementation }: SubscriptionParts,
	events: readonly EventType[],
): ReadonlyMap<string, Subscriber> {
	const publish = implementation.publish as Subscriber['deliver'];
	const { name } = service.contract;
	return new Map(
		events.map((type) => [
			type.address,
			{
				service: name,
				deliver: async (event) =>
					publish(withoutPersonalFields(type, inCurrentVersion(type, event))),
			},
		]),
	);
}

/** A broker cannot erase personal fields. An emitter whose app lacks this connector treats it as a subscriber and sends them, so they are removed here too. */
function withoutPersonalFields({ personal }: EventType, event: StoredEvent): StoredEvent {
	if (personal === undefined) return event;
	return { ...event, data: JSON.stringify(splitPersonal(JSON.parse(event.data), personal).rest) };
}

function subscriberOf(
	parts: SubscriptionParts,
	subscribed: ReadonlyMap<string, Subscribed>,
): Subscriber {
	const service = parts.service.contract.name;
	let broadcastsInFlight = 0;
	const run = (one: Subscribed, event: StoredEvent, isFirst: boolean): Promise<void> =>
		parts.host.clock.detach(() => deliver(parts, one, event, isFirst));
	const broadcast = async (one: Subscribed, event: StoredEvent): Promise<void> => {
		// No emitter waits for these, so nothing else bounds them.
		if (broadcastsInFlight >= eventLimits.broadcastsInFlight) {
			return countLost(parts.telemetry, { event: event.event, subscriber: service }, 1);
		}
		broadcastsInFlight++;
		// The failure is in the log, and nothing retries.
		await run(one, event, false).catch(() => {});
		broadcastsInFlight--;
	};
	return {
		service,
		deliver: (event, isFirst = false) => {
			const one = subscribed.get(event.event) as Subscribed;
			return one.type.reach === 'durable' ? run(one, event, isFirst) : broadcast(one, event);
		},
	};
}

async function deliver(
	parts: SubscriptionParts,
	{ type, handler, activity }: Subscribed,
	event: StoredEvent,
	isFirst: boolean,
): Promise<void> {
	const { service, host, logger } = parts;
	const unit = parts.unit as UnitOfWork;
	const startMs = host.clock.monotonicMs();
	const { trace, principal } = readOrigin(event.context);
	const cause = trace ?? TraceContext.root(host.random);
	const context = Object.assign(backgroundContext(cause.child(host.random), principal), {
		cause: { address: type.address, id: event.id },
	});
	const ended = (outcome: string, fields?: Readonly<Record<string, unknown>>): void =>
		activity.ended(context.trace, startMs, outcome, {
			event_id: event.id,
			...fields,
		});
	try {
		if (service.server !== undefined) {
			// The server drops duplicates in its own transaction.
			const sent = withoutPersonalFields(type, inCurrentVersion(type, event));
			await runInContext(context, handler, sent as never, undefined as never);
			return ended('ok');
		}
		const data = await readData(type, event);
		const { id, emittedAtMs } = event;
		if (type.reach === 'every instance') {
			const delivery = { id, emittedAtMs, principal, log: logger };
			await runInContext(context, handler, data as never, delivery as never);
			return ended('ok');
		}
		const outcome = await unit.transaction(
			context,
			{
				key: {
					scope: `event ${lastingAddress(type.address)}`,
					key: id,
					untilSwept: true,
					tenant: principal?.tenant,
				},
				record: seen,
				isExpectedNew: isFirst,
				expiresAtMs: recordExpiry(host.clock.wallMs(), unit.limits),
			},
			(t) => handler(data as never, { id, emittedAtMs, principal, t, log: logger } as never),
		);
		host.onState?.('recorded' in outcome ? 'event.duplicate' : 'event.delivered');
		ended('ok');
	} catch (error) {
		const { code = 'exception' } = (error ?? {}) as { code?: unknown };
		ended(String(code), { error: stringOf(error), stack: stackOf(error) });
		host.onHandlerError?.(`${service.contract.name} on ${type.address}`, error);
		throw error;
	}
}
