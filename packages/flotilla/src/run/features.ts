import { withSchema } from '../database/migrations/current-schema.ts';
import type { MigrationPlan } from '../database/migrations/migration-steps.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { eventStreaming } from '../features/event-streaming/feature.ts';
import { events } from '../features/events/feature.ts';
import { jobs } from '../features/jobs/feature.ts';
import { sagas } from '../features/sagas/feature.ts';
import { twoPhaseCommit } from '../features/two-phase-commit/feature.ts';
import type { Database } from '../host/database.ts';
import type { App } from '../service/app.ts';
import {
	type FeatureFactory,
	type FeatureInstance,
	type FeatureParts,
	feature,
} from '../service/feature.ts';
import { rejectMisspeltHooks } from '../service/feature-hooks.ts';
import { Lifecycle } from '../service/lifecycle.ts';
import type { Service } from '../service/service.ts';
import { type Feature, isResource } from '../service/uses.ts';
import { attemptsMigration } from '../work/attempt-store.ts';
import { idempotencyMigrations } from '../work/idempotency-migrations.ts';
import { RecordSweeper } from '../work/record-sweeper.ts';
import { workSchema } from '../work/schema.ts';

/**
 * The built-in features in the order in which they start; they close in reverse. A value is always on. A name is the
 * place of an optional feature, which a service brings along. All other features start after these.
 */
const builtIn: readonly (Feature | string)[] = [
	'shards',
	'crdts',
	'byzantine',
	feature({ name: 'lifecycle', create: (parts) => new Lifecycle(parts) }),
	feature({
		name: 'work',
		migrations: withSchema(workSchema, [...idempotencyMigrations, attemptsMigration]),
		create: (parts) => new RecordSweeper(parts),
	}),
	twoPhaseCommit,
	events,
	eventStreaming,
	'projections',
	'connectors',
	'eventSourcing',
	jobs,
	sagas,
	'locks',
];

/** The features that apply to some services of an app, in the order of their start. */
function featuresOf(app: App, services: readonly Service[]) {
	const chosen = [...new Set([...app.features, ...services.flatMap(({ uses }) => uses)])];
	const reserved = chosen.find((own) =>
		builtIn.some((one) =>
			typeof one === 'string' ? one === own.name && isResource(own) : one.name === own.name,
		),
	);
	if (reserved !== undefined) {
		const message = `The feature name '${reserved.name}' belongs to a built-in feature. Choose another one.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	return {
		resources: chosen.filter(isResource),
		first: builtIn.flatMap((one) =>
			typeof one === 'string' ? chosen.filter(({ name }) => name === one) : [one],
		),
		last: chosen.filter((one) => !builtIn.includes(one.name) && !isResource(one)),
	};
}

/** The parts of a process that are not features, but follow its life cycle or wrap its calls. */
export interface ProcessHooks {
	/** They start first and close last, so that they see all features. */
	readonly observers: readonly FeatureFactory[];
	/** The member of a group of replicated databases. */
	readonly member: FeatureFactory | undefined;
	readonly middleware: FeatureInstance['middleware'];
	/** The checked settings, by name of the service or the resource. */
	readonly settings?: ReadonlyMap<string, unknown>;
}

/** A feature in this process, and the services to which it applies. */
export interface CreatedFeature {
	readonly instance: FeatureInstance;
	readonly services: readonly Service[];
}

/** Creates the features of a process, in the order of their start. Each sees only the services that use it. */
export function createFeatures(
	parts: FeatureParts,
	{ observers, member, middleware, settings }: ProcessHooks,
): readonly CreatedFeature[] {
	const { app, services: all } = parts;
	const forAll = (create: FeatureFactory) => ({ instance: create(parts), services: all });
	const forUsers = (one: Feature): CreatedFeature => {
		const isForAll = builtIn.includes(one) || app.features.includes(one);
		const services = isForAll ? all : all.filter(({ uses }) => uses.includes(one));
		const units = new Map(
			[...parts.units].filter(([name]) => services.some(({ contract }) => contract.name === name)),
		);
		const own = one.settings && { settings: settings?.get(one.name) };
		// `Feature` hides the type of the parts from browser code.
		const instance: FeatureInstance = one.create({ ...parts, services, units, ...own } as never);
		rejectMisspeltHooks(one.name, instance);
		return { instance, services };
	};
	const { resources, first, last } = featuresOf(app, all);
	return [
		...observers.map(forAll),
		// They are open for as long as any code of a service can run.
		...resources.map(forUsers),
		...first.map(forUsers),
		...(member ? [forAll(member)] : []),
		...(middleware ? [forAll(() => ({ middleware }))] : []),
		...last.map(forUsers),
	];
}

interface PlannedDatabases {
	readonly databases: ReadonlyMap<string, Database>;
	/** Whether they are on a configured server, instead of embedded or simulated. */
	readonly isOnServer: boolean;
}

/**
 * The migrations of a service's database; nothing if it has no database.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function planOf(
	app: App,
	service: Service,
	{ databases, isOnServer }: PlannedDatabases,
): readonly { readonly database: Database; readonly plan: MigrationPlan }[] {
	const database = databases.get(service.contract.name);
	if (service.migrations === undefined) checkNeedsNoDatabase(service);
	if (database === undefined) return [];
	const { first, last } = featuresOf(app, [service]);
	const platform = first.filter((one) => builtIn.includes(one));
	const plan = {
		platform: platform.flatMap(({ migrations = [] }) => migrations),
		features: [...first, ...last].filter((one) => !platform.includes(one)),
		service: service.migrations ?? [],
		declaration: service.database,
		isManagedElsewhere: isOnServer && service.database?.managedElsewhere === true,
	};
	return [{ database, plan }];
}

/** Built-in features check this themselves, because some of them can keep their data elsewhere. */
function checkNeedsNoDatabase({ contract, uses }: Service): void {
	const used = uses.find(({ name, migrations }) => migrations?.length && !builtIn.includes(name));
	if (used === undefined) return;
	const message = `The service '${contract.name}' has no database for the tables of the feature '${used.name}'. Add \`migrations: []\` to its options.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
