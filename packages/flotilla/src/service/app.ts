import type { ExternalApi } from '../call/external-api.ts';
import type { Contract } from '../contract/contract.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { OlderVersion } from './older-version.ts';
import type { Service } from './service.ts';
import {
	checkFeatures,
	type Feature,
	featuresWithSettings,
	isResource,
	type Resource,
	withResources,
} from './uses.ts';

/** A group of services that runs in one process, as a fleet, or in the simulator. */
export interface App {
	readonly '~flotilla': 'app';
	readonly name: string;
	readonly services: readonly Service[];
	/** The contracts of services that other apps run. */
	readonly external: readonly Contract[];
	/** The servers that its services call over HTTP or gRPC. */
	readonly externalApis: readonly ExternalApi[];
	/** The features that apply to all services, and run in every process. */
	readonly features: readonly Feature[];
}

/**
 * Groups services into an app.
 *
 * @param name 1 to 40 of `a-z`, `0-9` and `-`, starting with a letter.
 * @param services Services, the older versions of their contracts that they serve too, the external APIs that they need, and in
 *   a test the doubles of their resources.
 * @param options.external The contracts of services that other apps run, possibly in several versions. Processes with
 *   a `transport` find their instances in its registry, and the gateway serves their routes.
 * @param options.features Features for all services, such as middleware: results of `feature()` from `flotilla/feature`.
 *   They start in this order, after the built-in ones. A service gets the types of a feature's members only from `uses`.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: an entry is not a service, two have the same name, or nothing
 *   serves an older version.
 * @example
 * export const shop = app('shop', [users, products, orders, olderVersion(OrdersV1, Orders, {}), payments]);
 */
export function app(
	name: string,
	services: readonly (Service | OlderVersion | ExternalApi | Resource)[],
	{ external = [], features = [] }: Partial<Pick<App, 'external' | 'features'>> = {},
): App {
	const reject = (reason: string): never => {
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', reason);
	};
	if (!/^[a-z][a-z0-9-]{0,39}$/.test(name)) {
		reject(`The app name '${name}' must be 1 to 40 of a-z, 0-9 and -, starting with a letter.`);
	}
	const doubles = services.filter(isResource);
	const real = doubles.find((one) => one['~double'] === undefined);
	if (real !== undefined) {
		reject(
			`The app '${name}' lists the resource '${real.name}'. Put it in \`uses\` of a service, or list a resourceDouble() of it.`,
		);
	}
	const stray = services.findIndex(
		(one) => !['service', 'older-version', 'external-api', 'resource'].includes(one?.['~flotilla']),
	);
	if (stray !== -1) {
		reject(`Entry ${stray + 1} of the app '${name}' is no service: list the results of service().`);
	}
	const own = services.filter((one) => one['~flotilla'] === 'service');
	const older = services.filter((one) => one['~flotilla'] === 'older-version');
	const externalApis = services.filter((one) => one['~flotilla'] === 'external-api');
	for (const { contract, current } of older) {
		if (own.some((one) => one.contract === current)) continue;
		reject(
			`The app '${name}' lacks the service of ${addressOf(current)}, which serves ${addressOf(contract)}.`,
		);
	}
	const all = withSharedDatabases(own).map((service) => {
		const added = older.filter(({ current }) => current === service.contract);
		if (added.length === 0) return service;
		return { ...service, olderVersions: [...(service.olderVersions ?? []), ...added] };
	});
	const twice = firstTwice([...own, ...externalApis].map(({ contract }) => contract.name));
	if (twice !== undefined) {
		reject(
			`The app '${name}' has two services named '${twice}'. One service can serve older versions: see olderVersion().`,
		);
	}
	const addresses = [
		...contractsOf({ services: all, external }),
		...externalApis.map(({ contract }) => contract),
	].map(addressOf);
	const same = firstTwice(addresses);
	if (same !== undefined) reject(`The app '${name}' has ${same} twice.`);
	checkFeatures(`\`features\` of the app '${name}'`, features);
	const used = new Set([...features, ...own.flatMap(({ uses }) => uses)]);
	const ambiguous = firstTwice([...used].map((one) => one.name));
	if (ambiguous !== undefined) {
		reject(
			`The app '${name}' has two different features named '${ambiguous}'. Share one value, or rename one.`,
		);
	}
	const doubled = firstTwice(doubles.map((one) => one.name));
	if (doubled !== undefined) reject(`The app '${name}' has two doubles of '${doubled}'.`);
	const users = { services: all, features };
	const taken = featuresWithSettings(users).find((one) =>
		[...own, ...externalApis].some(({ contract }) => contract.name === one.name),
	);
	if (taken !== undefined) {
		reject(
			isResource(taken)
				? `The resource '${taken.name}' would share its settings with the service of that name. Rename the resource.`
				: `The feature '${taken.name}' would share its settings with the service of that name. Rename the service.`,
		);
	}
	return { '~flotilla': 'app', name, ...withResources(users, doubles), external, externalApis };
}

/** Sets `sharedBy` for the services that use each other's tables, directly or through others. */
function withSharedDatabases(services: readonly Service[]): readonly Service[] {
	const onPostgres = services.filter(({ database }) => database?.dialect === 'postgres');
	// Two services never share by default, so `public` leads to one without a schema only if there is no second.
	const [unnamed, second] = onPostgres.filter(({ database }) => database?.schema === undefined);
	const uses = ({ database }: Service, other: Service): boolean => {
		if (other === unnamed && second === undefined) return database?.schema === 'public';
		const schema = other.database?.schema;
		return (
			schema !== undefined && [database?.schema, ...(database?.searchPath ?? [])].includes(schema)
		);
	};
	return services.map((service) => {
		const { database } = service;
		if (database?.dialect !== 'postgres') return service;
		const group = new Set([service]);
		for (const one of group)
			for (const other of onPostgres) if (uses(one, other) || uses(other, one)) group.add(other);
		const names = onPostgres.filter((one) => group.has(one)).map(({ contract }) => contract.name);
		const sharedBy = names.length > 1 ? names : undefined;
		// The service may come from another app.
		return sharedBy === database.sharedBy
			? service
			: { ...service, database: { ...database, sharedBy } };
	});
}

function firstTwice(names: readonly string[]): string | undefined {
	return names.find((name, index) => names.indexOf(name) !== index);
}

function addressOf({ name, version }: Contract): string {
	return `${name}@${version}`;
}

/** The contracts that services serve, with their older versions. */
export function contractsServed(services: readonly Service[]): readonly Contract[] {
	return services.flatMap(({ contract, olderVersions = [] }) => [
		contract,
		...olderVersions.map((older) => older.contract),
	]);
}

/** The names of these contracts in the registry: `orders@1`. */
export function addressesServed(services: readonly Service[]): readonly string[] {
	return contractsServed(services).map(addressOf);
}

/** The contracts of all services of an app, wherever they run. */
export function contractsOf({
	services,
	external,
}: Pick<App, 'services' | 'external'>): readonly Contract[] {
	return [...contractsServed(services), ...external];
}

/** Whether a service has the feature `bucket`, which a process that does not use it has not loaded. */
export function hasBucket({ features }: App, { uses }: Service): boolean {
	return [...features, ...uses].some(
		(one) => one.name === 'bucket' && one.settings && !isResource(one),
	);
}

/** The external APIs that these services need. */
export function externalApisOf(
	{ externalApis }: App,
	services: readonly Service[],
): readonly ExternalApi[] {
	const needed = services.flatMap(({ needs }) => Object.values(needs)).map(addressOf);
	return externalApis.filter(({ contract }) => needed.includes(addressOf(contract)));
}

/** Whether a contract stands for an external API, so that no instance serves it. */
export function isExternalApi({ externalApis }: App, needed: Contract): boolean {
	return externalApis.some(({ contract }) => addressOf(contract) === addressOf(needed));
}
