import type { EventType } from '../../../contract/compile-events.ts';
import { createdTables } from '../../../database/migrations/created-tables.ts';
import { schemaOf } from '../../../database/migrations/service-schema.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Dialect } from '../../../host/database.ts';
import { type App, hasBucket } from '../../../service/app.ts';
import type { AnyImplementation, Service } from '../../../service/service.ts';
import { meetsErasures } from '../../events/model/erasure-rules.ts';

/** The built-in features whose data a move would leave behind, with the reason. */
const unmovable: Readonly<Record<string, string>> = {
	eventSourcing: 'It has aggregates, and the history of an aggregate cannot move to another log.',
	projections: "It has projections, whose tables follow one cursor for all of a shard's tenants.",
	locks: 'It uses locks, and each shard would grant the same lock and elect its own leader.',
	crdts: 'It uses CRDTs, which all instances share, whatever their shard.',
	sessions: 'It uses sessions, and a caller has no tenant before it has signed in.',
	betterAuth: 'It uses Better Auth, and a caller has no tenant before it has signed in.',
	connectors: 'It reads from a broker, and each shard would get every message.',
};

/** Lists what a service declares that cannot work on several shards. */
export function problemsOfService(service: Service, app: App, dialect: Dialect): readonly string[] {
	const { contract, uses, migrations = [], database } = service;
	const scripts = migrations.map(({ sql }) => (typeof sql === 'string' ? sql : sql[dialect]));
	const elsewhere = createdTables(scripts, dialect, schemaOf(database) ?? 'main').filter(
		({ schema }) => schema !== undefined,
	);
	return [
		...[...new Set([...uses, ...app.features])].flatMap(({ name }) => unmovable[name] ?? []),
		...(hasBucket(app, service)
			? ['It has a bucket, whose list of files would not move with a tenant.']
			: []),
		...(meetsErasures(service)
			? ['It meets events that erase persons, and an erasure would miss the log of a former shard.']
			: []),
		...[...contract.events.values()].filter(isOfAllTenants).map(unordered),
		...elsewhere.map(
			({ schema, name }) =>
				`Its table ${schema}.${name} is outside of its schema, so it would not move.`,
		),
	];
}

/** The same for the events that it subscribes to. */
export function problemsOfSubscribers(
	{ needs }: Service,
	{ on = {} }: AnyImplementation,
): readonly string[] {
	return Object.entries(on)
		.flatMap(([need, handlers]) =>
			Object.keys(handlers ?? {}).flatMap((name) => needs[need]?.events.get(name) ?? []),
		)
		.filter(isOfAllTenants)
		.map(unordered);
}

function isOfAllTenants({ allTenants, reach }: EventType): boolean {
	return allTenants === true && reach === 'durable';
}

function unordered({ address }: EventType): string {
	return `The event ${address} has \`allTenants\`, but the events of two shards have no order.`;
}

/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID` */
export function rejectProblems(service: string, problems: readonly string[]): void {
	if (problems.length === 0) return;
	const message = [`The service '${service}' cannot be sharded.`, ...problems].join('\n');
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
