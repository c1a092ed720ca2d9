import type { Administration } from '../../admin/administer.ts';
import type { AdministeredQueue } from '../../admin/administered-queue.ts';
import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import { lastingAddress, versionIn } from '../../context/identity.ts';
import { readOrigin } from '../../context/origin.ts';
import type { Contract } from '../../contract/contract.ts';
import { withSchema } from '../../database/migrations/current-schema.ts';
import { separateReads } from '../../database/session/single-statement.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database } from '../../host/database.ts';
import { serviceName } from '../../host/registry.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { OlderVersion } from '../../service/older-version.ts';
import { loggerOf } from '../../service/running-service.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { checkReads, checkServes } from '../../transport/discovery/check-serves.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { callingContext, requireDatabase } from '../../work/calling-context.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { eventLimits } from './limits.ts';
import { checkErasure, meetsErasures } from './model/erasure-rules.ts';
import type { StoredEvent } from './model/event.ts';
import { decodeEvent, decodeSubscribe, type SubscribeMessage } from './model/event-messages.ts';
import { checkStillServed, subscriptionFor } from './model/major-versions.ts';
import type { Subscription as ReaderSubscription } from './model/subscriptions.ts';
import { Announcements } from './runner/announcements.ts';
import { Broadcaster } from './runner/broadcaster.ts';
import { convertingFor } from './runner/converting-subscriber.ts';
import { Emitter } from './runner/emitter.ts';
import { revealingTo } from './runner/erasing-subscriber.ts';
import { live } from './runner/live.ts';
import { LogDispatcher } from './runner/log-dispatcher.ts';
import { withoutOthersCopies } from './runner/moved-events.ts';
import { deliverElsewhere, subscribeOnAllShards } from './runner/other-instances.ts';
import type { Subscriber } from './runner/reader-parts.ts';
import { checkSchemaVersions } from './runner/schema-versions.ts';
import { type Subscription, subscriptionsOf } from './runner/subscriber.ts';
import { findUnreadable } from './runner/unreadable-events.ts';
import { expectSubscriptions, keepUnknown } from './store/expected-subscriptions.ts';
import { mentionsMigration } from './store/identity-migration.ts';
import { messagingMigrations } from './store/migrations.ts';
import { listReaders, renewReader } from './store/readers.ts';
import { eventsSchema } from './store/schema.ts';

/** The messaging feature: `t.emit`, subscribers, live queries. */
export const events: Feature = feature({
	name: 'events',
	migrations: withSchema(eventsSchema, [...messagingMigrations, mentionsMigration]),
	create: (parts) => new Messaging(parts),
});

class Messaging implements FeatureInstance {
	readonly handlers: Readonly<Record<string, PeerHandler>> = {
		event: checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const event = decodeEvent(body);
			checkServes(peer, serviceName(event.event), 'emit its events');
			// A captured emitter would not apply the rules.
			if (peer.certified !== undefined && this.#subscriptions.has(event.subscriber))
				checkReads(this.#parts.peers.mesh, event.subscriber, event.event);
			await this.#deliverHere(event.subscriber, { ...event, position: 0 }, event.isFirst);
			return '';
		}),
		subscribe: checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const subscription = decodeSubscribe(body);
			const { subscriber, emitter, events } = subscription;
			checkServes(peer, subscriber, 'subscribe for it');
			if (events.length > 0) checkReads(this.#parts.peers.mesh, subscriber, emitter);
			await this.#renew(subscription);
			const shards = await this.#parts.units.get(serviceName(emitter))?.fence?.shards();
			return JSON.stringify(shards) ?? '';
		}),
	};
	readonly #parts: FeatureParts;
	readonly #emitters = new Map<string, Emitter>();
	/** Subscribers by name of the subscribing service, then by address of the event. */
	readonly #subscriptions = new Map<string, ReadonlyMap<string, Subscription>>();
	readonly #announcements: Announcements;

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		const { services, units, host, telemetry, peers } = parts;
		for (const { contract, olderVersions = [], aggregates = [] } of services) {
			const hasAggregates = aggregates.length > 0;
			const unit = units.get(contract.name);
			if (unit !== undefined)
				this.#emitters.set(
					contract.name,
					new Emitter({ contract, olderVersions, unit, host, telemetry, hasAggregates }),
				);
		}
		this.#announcements = new Announcements({
			host,
			telemetry,
			notify: (subscription) => subscribeOnAllShards(peers, subscription),
		});
	}

	environmentOf({ contract: { name } }: Service): object {
		const unit = this.#parts.units.get(name);
		const emitter = this.#emitters.get(name);
		return {
			live: (key: string, work: never) =>
				live(
					requireDatabase(unit, name),
					emitter as Emitter,
					callingContext(name, 'live'),
					key,
					work,
				),
		};
	}

	implemented(service: Service, implementation: AnyImplementation): void {
		const { app, units, host, telemetry } = this.#parts;
		checkOlderEvents(app, service, implementation);
		checkErasure(service, implementation);
		const { name } = service.contract;
		const logger = loggerOf(telemetry, name);
		const parts = { service, implementation, unit: units.get(name), host, telemetry, logger };
		this.#subscriptions.set(name, subscriptionsOf(parts));
	}

	async admin(): Promise<Administration> {
		const { administerEvents } = await import('./admin/administration.ts');
		return administerEvents(this.#administered());
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedEvents } = await import('./admin/failed-events.ts');
		return failedEvents(this.#administered());
	}

	#administered(): ReadonlyMap<string, AdministeredQueue> {
		const { clock } = this.#parts.host;
		const logs = [...this.#emitters].map(([service, emitter]) => {
			const database = this.#databaseOf(service);
			const wake = (): void => {
				emitter.dispatcher?.retryParked();
				database.notify('');
			};
			return [service, { database, clock, wake }] as const;
		});
		return new Map(logs);
	}

	/** The features that start before this one may append events: by a hook of the service, or by a prepared transaction. */
	async load(): Promise<void> {
		for (const service of this.#parts.services.filter(hasEvents))
			await this.#emitters.get(service.contract.name)?.epochs.begin();
	}

	async start(): Promise<void> {
		const { services, peers } = this.#parts;
		for (const service of services) {
			const { contract } = service;
			const emitter = this.#emitters.get(contract.name);
			if (emitter === undefined) continue;
			await this.#checkLog(contract);
			await this.#checkReaders(service);
			emitter.dispatcher = this.#dispatcherOf(contract.name);

			emitter.broadcaster = this.#broadcasterOf(service);
			await emitter.broadcaster?.readSubscribers();
			await this.#expectSubscriptions(contract);
		}
		// The last process may have ended between an erasure and its purge.
		for (const { contract } of services.filter(meetsErasures)) {
			this.#parts.units.get(contract.name)?.database.purge?.();
		}
		for (const subscription of this.#subscriptionsTo((emitter) => peers.serves(emitter))) {
			await this.#renew(subscription);
			if (this.#isOnlyHere(subscription.emitter)) this.#announcements.renewLater(subscription);
		}
		for (const { dispatcher } of this.#emitters.values()) dispatcher?.start();
	}

	async ready(): Promise<void> {
		const elsewhere = this.#subscriptionsTo((emitter) => !this.#isOnlyHere(emitter));
		await Promise.all(elsewhere.map((one) => this.#announcements.announce(one)));
	}

	/** Whether this process has the only database of a service. */
	#isOnlyHere(service: string): boolean {
		const { peers } = this.#parts;
		return peers.serves(service) && !peers.routes.isSharded(serviceName(service));
	}

	async drain(): Promise<void> {
		this.#announcements.close();
	}

	async close(): Promise<void> {
		const senders = [...this.#emitters.values()].flatMap((one) => [
			one,
			one.dispatcher,
			one.broadcaster,
		]);
		await Promise.all(senders.map((sender) => sender?.close()));
	}

	/**
	 * Fails at startup on events that nothing can read. On a shared database another instance may run a
	 * version that can, during an update for example: then it only logs a warning.
	 */
	async #checkLog(contract: Contract): Promise<void> {
		const { telemetry } = this.#parts;
		const database = this.#databaseOf(contract.name);
		const stored = [...contract.events.values()].filter(({ reach }) => reach === 'durable');
		await checkSchemaVersions(stored, { database, telemetry, code: 'FLOTILLA_EVENT_UNREADABLE' });
		const reason = await findUnreadable(separateReads(database), contract);
		if (reason === undefined) return;
		if (database.kind === 'embedded') throw new FlotillaError('FLOTILLA_EVENT_UNREADABLE', reason);
		telemetry.log('warn', reason, { service: contract.name });
	}

	/** Rejects a new major version that would leave a running subscriber of another app without its events. */
	async #checkReaders(emitter: Service): Promise<void> {
		const { app, host, peers } = this.#parts;
		if (emitter.contract.version === 1 || peers.instances === undefined) return;
		const database = this.#databaseOf(emitter.contract.name);
		const sinceMs = host.clock.wallMs() - eventLimits.subscriptionTtlMs;
		for (const one of await database.snapshot(listReaders, 'read-committed')) {
			const { reader: subscriber, emitterVersion: version, events = [] } = one;
			const isOwn = app.services.some(({ contract }) => contract.name === subscriber);
			if (!isOwn && version !== undefined && one.renewedAtMs >= sinceMs)
				checkStillServed({ subscriber, version, events }, emitter);
		}
	}

	/** Makes the log keep events for every service that may subscribe, even before its first start or its update. */
	async #expectSubscriptions(contract: Contract): Promise<void> {
		const { app, host, peers } = this.#parts;
		if (contract.events.size === 0) return;
		const declared = app.services.flatMap(({ contract: { name }, needs, migrations, outbound }) => {
			const needed = Object.values(needs).filter((need) => need.name === contract.name);
			if ((migrations ?? outbound) === undefined || needed.length === 0) return [];
			const known = needed.flatMap(durableEvents).map(lastingAddress);
			return { reader: name, known, isRemote: !peers.serves(name) };
		});
		const events = durableEvents(contract).map(lastingAddress);
		const database = this.#databaseOf(contract.name);
		await database.transaction(
			(session) => expectSubscriptions(session, { events, declared }, host.clock.wallMs()),
			'read-committed',
		);
		this.#emitters.get(contract.name)?.announceReaders();
	}

	/** The subscriptions of local services to each emitter that they need; may contain no events. */
	#subscriptionsTo(isWanted: (emitter: string) => boolean): readonly SubscribeMessage[] {
		return this.#parts.services.flatMap(({ contract: { name, version }, needs, migrations }) => {
			const subscribed = [...(this.#subscriptions.get(name) ?? [])];
			if (migrations === undefined && subscribed.length === 0) return [];
			return Object.values(needs)
				.filter(({ events }) => events.size > 0)
				.map((need) => {
					const emitter = `${need.name}@${need.version}`;
					const own = subscribed.filter(([event]) => event.startsWith(`${emitter}/`));
					const policies = own.flatMap(([event, { retry }]) => (retry ? [[event, retry]] : []));
					return {
						subscriber: name,
						version,
						emitter,
						events: own.map(([event]) => event),
						known: durableEvents(need),
						retry: policies.length === 0 ? undefined : Object.fromEntries(policies),
					};
				})
				.filter(({ emitter }) => isWanted(emitter));
		});
	}

	/** Records a subscription to events of a service that runs here. */
	async #renew({ emitter, ...subscription }: SubscribeMessage): Promise<void> {
		const { services, units, host, peers, telemetry } = this.#parts;
		// Compare the version too: an event of another version may have another meaning.
		const isHere = emitter !== serviceName(emitter) && peers.serves(emitter);
		const unit = isHere ? units.get(serviceName(emitter)) : undefined;
		if (unit === undefined) {
			const message = `${emitter} does not run in this process, or has no database.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		}
		const nowMs = host.clock.wallMs();
		const { subscriber } = subscription;
		const service = services.find((one) => one.contract.name === serviceName(emitter)) as Service;
		const version = versionIn(emitter);
		checkStillServed({ ...subscription, version }, service);
		const events = durableEvents(service.contract).map(lastingAddress);
		// A start must not wait for a prepared transaction, whose coordinator may wait for this process.
		const { expired } = await unit.database.transaction(async (session) => {
			const renewal = await renewReader(session, lastingOf(subscription, version), nowMs);
			await keepUnknown(session, { reader: subscriber, row: renewal.row, events }, nowMs);
			return renewal;
		}, 'read-committed');
		for (const event of expired) {
			const fields = { service: unit.database.name, subscriber, event };
			telemetry.log('warn', 'no instance of a subscriber wants an event, so it is skipped', fields);
		}
		this.#emitters.get(serviceName(emitter))?.announceReaders();
		await this.#emitters.get(serviceName(emitter))?.broadcaster?.readSubscribers();
	}

	#databaseOf(service: string): Database {
		return (this.#parts.units.get(service) as UnitOfWork).database;
	}

	#dispatcherOf(service: string): LogDispatcher {
		const { app, services, host, telemetry, peers, limits } = this.#parts;
		const emitter = services.find((one) => one.contract.name === service) as Service;
		const outbound = app.services.filter((one) => one.outbound).map((one) => one.contract.name);
		return new LogDispatcher({
			attempts: (this.#parts.units.get(service) as UnitOfWork).attempts,
			database: this.#databaseOf(service),
			host,
			telemetry,
			limits: { ...limits, eventRetentionMs: emitter.eventRetentionMs ?? limits.eventRetentionMs },
			subscriberOf: (name, versionOf) => {
				const own = convertingFor(this.#subscriberOf(name), versionOf, emitter);
				const subscriber = emitter.sharded ? withoutOthersCopies(own) : own;
				if (outbound.includes(name)) return subscriber;
				return revealingTo(subscriber, this.#databaseOf(service), host.crypto);
			},
			instance: peers.instance,
			hasEvents: hasEvents(emitter),
			epochs: (this.#emitters.get(service) as Emitter).epochs,
		});
	}

	#broadcasterOf(emitter: Service): Broadcaster | undefined {
		const { name, events } = emitter.contract;
		if ([...events.values()].every(({ reach }) => reach === 'durable')) return undefined;
		const { host, telemetry, peers } = this.#parts;
		return new Broadcaster({
			emitter,
			database: this.#databaseOf(name),
			clock: host.clock,
			telemetry,
			peers,
		});
	}

	#subscriberOf(service: string): Subscriber {
		const { peers } = this.#parts;
		const deliver = this.#isOnlyHere(service)
			? (event: StoredEvent, isFirst?: boolean) => this.#deliverHere(service, event, isFirst)
			: (event: StoredEvent, isFirst?: boolean) =>
					deliverElsewhere(peers, { subscriber: service, isFirst, ...event });
		if (peers.mesh === undefined) return { service, deliver };
		// A rule may be withdrawn after the subscription. The events are parked until it is back.
		const ifAllowed = async (event: StoredEvent, isFirst?: boolean): Promise<void> => {
			checkReads(peers.mesh, service, event.event);
			await deliver(event, isFirst);
		};
		return { service, deliver: ifAllowed };
	}

	async #deliverHere(service: string, event: StoredEvent, isFirst?: boolean): Promise<void> {
		const subscriptions = this.#subscriptions.get(service);
		const subscription = subscriptions?.get(event.event);
		const found = subscription ? { subscription, event } : subscriptionFor(subscriptions, event);
		if (found === undefined) {
			const message = `This instance of ${service} does not subscribe to ${event.event}.`;
			throw new FlotillaError('FLOTILLA_NOT_LISTENING', message);
		}
		const fence = this.#parts.units.get(service)?.fence;
		// A redirect is no failure of the subscriber.
		if (fence !== undefined && found.subscription.isRecorded)
			await fence.admit(readOrigin(event.context));
		await found.subscription.deliver(found.event, isFirst);
	}
}

function hasEvents({ contract, aggregates = [] }: Service): boolean {
	return durableEvents(contract).length + aggregates.length > 0;
}

function durableEvents({ events }: Contract): readonly string[] {
	return [...events.values()]
		.filter(({ reach }) => reach === 'durable')
		.map(({ address }) => address);
}

function lastingOf(
	{ subscriber, events, known, retry }: Omit<SubscribeMessage, 'emitter'>,
	emitterVersion: number,
): ReaderSubscription {
	const policies =
		retry && Object.entries(retry).map(([event, one]) => [lastingAddress(event), one]);
	return {
		subscriber,
		emitterVersion,
		events: events.map(lastingAddress),
		known: known?.map(lastingAddress),
		retry: policies && Object.fromEntries(policies),
	};
}

/** Checks the subscriptions of a service to older versions of the emitters in its app, wherever those run. */
function checkOlderEvents(
	{ services }: FeatureParts['app'],
	{ contract: { name: subscriber }, needs }: Service,
	{ on = {} }: AnyImplementation,
): void {
	for (const [need, handlers] of Object.entries(on)) {
		const { version, events } = needs[need] as Contract;
		const isOlder = ({ contract }: OlderVersion): boolean => contract === needs[need];
		const emitter = services.find(({ olderVersions }) => olderVersions?.some(isOlder));
		const addresses = Object.keys(handlers ?? {}).flatMap(
			(name) => events.get(name)?.address ?? [],
		);
		if (emitter !== undefined)
			checkStillServed({ subscriber, version, events: addresses }, emitter);
	}
}
