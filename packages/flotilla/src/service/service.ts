import type { ExternalServer } from '../call/external-api.ts';
import { checkSignals } from '../contract/check-signals.ts';
import { checkUnions } from '../contract/check-unions.ts';
import type { EventType } from '../contract/compile-events.ts';
import type { Contract } from '../contract/contract.ts';
import type { OutputOf, Schema } from '../contract/schema.ts';
import { checkSecretFields } from '../contract/secret-fields.ts';
import type { Migration } from '../database/migrations/migration.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { DatabaseDeclaration } from '../host/database.ts';
import type { RetryPolicy } from '../work/retry-policy.ts';
import { checkDatabase } from './check-database.ts';
import { checkLane } from './check-lane.ts';
import { checkUpcasters } from './check-upcasters.ts';
import type { Environment, Implementation } from './environment.ts';
import type { OlderVersion } from './older-version.ts';
import { missingFeature, optionalFeatures } from './optional-features.ts';
import type { Sharding } from './sharding.ts';
import type { Timing } from './timing.ts';
import type { Needs } from './transaction.ts';
import { checkFeatures, type Feature, type FeatureValue } from './uses.ts';

/** An implementation of a contract, to be used in an app. */
export interface Service {
	readonly '~flotilla': 'service';
	readonly contract: Contract;
	readonly needs: Needs;
	/** Its features: those in `uses`, and those of its aggregates and projections. */
	readonly uses: readonly Feature[];
	/** The migrations of its database; `undefined` when the service has none. */
	readonly migrations: readonly Migration[] | undefined;
	readonly database?: DatabaseDeclaration | undefined;
	readonly sharded?: Sharding | undefined;
	/** The schema of its settings; `undefined` when it has none. */
	readonly settings: Schema | undefined;
	readonly projections?: readonly AnyProjection[] | undefined;
	readonly eventRetentionMs?: number | undefined;
	readonly aggregates?: readonly AnyAggregate[];
	/** The older versions of the contract that this service serves too; `app()` adds them. */
	readonly olderVersions?: readonly OlderVersion[];
	/** The topic and the events that an `outboundConnector()` publishes. */
	readonly outbound?: { readonly topic: string; readonly events: readonly EventType[] };
	/** Present if `externalService()` created it. Its subscribers get events as they are stored, without a transaction. */
	readonly server?: ExternalServer;
	/** Whether `replicatedStateMachine()` created it. A replicated state machine keeps its idempotency records without a database. */
	readonly isMachine?: boolean;
	/** Creates the handlers. Called once for each start of the service. */
	readonly implement: (environment: never) => AnyImplementation;
}

/** A result of `aggregate()`, without its types. */
export interface AnyAggregate extends FeatureValue {
	readonly '~flotilla': 'aggregate';
	/** The names of its events, without the retired ones. */
	readonly '~events': readonly string[];
	readonly name: string;
}

/** A result of `projection()`, without its types. */
export interface AnyProjection extends FeatureValue {
	readonly '~flotilla': 'projection';
	readonly name: string;
}

/** An implementation without its types, which the compiler checked at the definition. */
export interface AnyImplementation {
	readonly queries?: Readonly<Record<string, AnyHandler>>;
	readonly commands?: Readonly<Record<string, AnyHandler>>;
	readonly on?: Readonly<Record<string, Readonly<Record<string, AnySubscription>> | undefined>>;
	readonly schedules?: Readonly<Record<string, Timing | undefined>>;
	/** Takes the events of an outbound connector as they are stored. */
	readonly publish?: (event: never) => Promise<void>;
	readonly start?: () => unknown;
	readonly stop?: () => unknown;
}

export type AnyHandler = (input: never, call: never) => unknown;
export type AnySubscriber = (data: never, delivery: never) => unknown;
export type AnySubscription =
	AnySubscriber | { readonly handler: AnySubscriber; readonly retry?: RetryPolicy };

/** The dependencies of a service, its database and its settings. */
export interface ServiceOptions<
	N extends Needs,
	S extends Schema = Schema,
	U extends readonly Feature[] = readonly Feature[],
> {
	/** The services that this one calls or subscribes to. */
	readonly needs?: N;
	/**
	 * The optional features of the service, such as `locks` from `flotilla/locks`. Each adds its members, their types and its
	 * tables. Aggregates and projections bring their features along.
	 */
	readonly uses?: U;
	/** The migrations of the service's own database; may be empty. Without them it has no database. */
	readonly migrations?: readonly Migration[];
	/** The dialect and the schema of that database. Default: portable SQL, which runs on every engine. */
	readonly database?: DatabaseDeclaration;
	/** Lets its tenants live on several database servers: `byTenant()` from `flotilla/shards`. It needs a database. */
	readonly sharded?: Sharding;
	/** The aggregates whose events the log of this service keeps. They need a database. */
	readonly aggregates?: readonly AnyAggregate[];
	/**
	 * An object schema for the configuration and the secrets of the service, which its environment has as `settings`. They
	 * are checked before anything starts. `smsKey` of the service `notifier` is the variable `NOTIFIER_SMS_KEY`, or
	 * `settings.notifier.smsKey` of `run()` and `flotilla.config.ts`.
	 */
	readonly settings?: S;
	/** The projections in the service's database. Tables of a projection that leaves this list are dropped an hour later. */
	readonly projections?: readonly AnyProjection[];
	/**
	 * How long its log keeps events that every subscriber has seen, in whole milliseconds or `Infinity`. Default:
	 * 7 days. A log from which a projection is derived keeps all events.
	 */
	readonly eventRetentionMs?: number;
}

/** Lets the compiler infer the names of the handlers. */
interface HandlerNames<Q extends string, M extends string> {
	readonly queries?: { readonly [Name in Q]?: unknown };
	readonly commands?: { readonly [Name in M]?: unknown };
}

type Misspelt<Names extends string, Operations> = string extends Names
	? never
	: Exclude<Names, keyof NonNullable<Operations>>;

type OrMessage<C, Names extends string> = [Names] extends [never]
	? C
	: `a contract with the operation '${Names}', which has a handler`;

/** The contract, unless a handler is misspelt. The compiler would name that only in the fifth line of an error about the implementation. */
type Knowing<C extends Contract, Q extends string, M extends string> = OrMessage<
	C,
	NoInfer<Misspelt<Q, C['definition']['queries']> | Misspelt<M, C['definition']['commands']>>
>;

/**
 * Implements a contract.
 *
 * @param implement Gets the environment, once for each start, and returns a function for each query,
 *   command and subscribed event. Keep all state in the database: there may be several instances.
 * @example
 * const greeter = service(Greeter, () => ({
 *   queries: { greet: ({ name }) => ({ text: `Hello, ${name}!` }) },
 * }));
 */
export function service<C extends Contract, Q extends string = never, M extends string = never>(
	contract: Knowing<C, Q, M>,
	implement: (
		environment: Environment<C, Readonly<Record<never, never>>>,
	) => Implementation<C, Readonly<Record<never, never>>> & HandlerNames<Q, M>,
): Service;
export function service<
	C extends Contract,
	const N extends Needs,
	S extends Schema = never,
	const U extends readonly Feature[] = [],
	Q extends string = never,
	M extends string = never,
>(
	contract: Knowing<C, Q, M>,
	options: ServiceOptions<N, S, U>,
	implement: (
		environment: Environment<C, N, U[number]> & { readonly settings: OutputOf<S> },
	) => Implementation<C, N, U[number]> & HandlerNames<Q, M>,
): Service;
export function service(
	contract: Contract,
	first: ServiceOptions<Needs> | ((environment: never) => unknown),
	second?: (environment: never) => unknown,
): Service {
	const options = typeof first === 'function' ? {} : first;
	const implement = typeof first === 'function' ? first : second;
	if (typeof implement !== 'function') {
		throw new TypeError(`The service '${contract?.name}' has no implementation.`);
	}
	const { eventRetentionMs: keptMs = 0 } = options;
	if (keptMs !== Number.POSITIVE_INFINITY && !(Number.isSafeInteger(keptMs) && keptMs >= 0)) {
		throw new TypeError(
			`'eventRetentionMs' of '${contract.name}' must be a whole number from 0, or Infinity.`,
		);
	}
	if (options.database !== undefined)
		checkDatabase(contract.name, options.database, options.migrations);
	checkUpcasters(contract);
	checkUnions(contract);
	checkSignals(contract);
	checkSecretFields(contract);
	for (const { address, lane } of contract.operations.values()) checkLane(address, lane);
	return {
		'~flotilla': 'service',
		contract,
		needs: options.needs ?? {},
		uses: featuresOf(contract.name, options),
		migrations: options.migrations,
		database: options.database,
		sharded: options.sharded,
		settings: options.settings,
		projections: options.projections,
		eventRetentionMs: options.eventRetentionMs,
		aggregates: options.aggregates ?? [],
		implement: implement as Service['implement'],
	};
}

function featuresOf(
	name: string,
	{ uses = [], aggregates = [], projections, sharded }: ServiceOptions<Needs>,
): readonly Feature[] {
	checkFeatures(`\`uses\` of '${name}'`, uses);
	const brought = [...aggregates, ...(projections ?? [])].map((value) => value?.['~feature']);
	if (brought.some((one) => one === undefined)) {
		const message = `\`aggregates\` and \`projections\` of '${name}' must list results of aggregate() from 'flotilla/event-sourcing' and of projection() from 'flotilla/projections'.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	if (sharded !== undefined && sharded?.['~flotilla'] !== 'sharding') {
		const message = `\`sharded\` of '${name}' must be a result of byTenant() from 'flotilla/shards'.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const features = [...new Set([...uses, ...brought, ...(sharded ? [sharded['~feature']] : [])])];
	// An empty list drops the tables of former projections, but has no value that could bring the feature.
	const needed = optionalFeatures.projections;
	if (projections !== undefined && !features.some((one) => one.name === needed.name)) {
		throw missingFeature(name, 'projections: []', needed);
	}
	return features;
}
