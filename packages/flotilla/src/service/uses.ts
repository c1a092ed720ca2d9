// Browser code imports these types through `flotilla`, so they must not refer to the types of a process.
import type { Schema } from '../contract/schema.ts';
import type { Migration } from '../database/migrations/migration.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/**
 * An optional capability of services, such as `locks` from `flotilla/locks`. List it in `uses` of a service, or in
 * `features` of an app. Create your own with `feature()` from `flotilla/feature`.
 */
export interface Feature<Members extends FeatureMembers = FeatureMembers> {
	/** Unique within an app. The database records it with the feature's migrations, so it must never change. */
	readonly name: string;
	/** Applied to the database of each service that uses the feature, before the service's own migrations. */
	readonly migrations?: readonly Migration[];
	/** The schema of its settings, which the environment or `run()` give under its name. */
	readonly settings?: Schema | undefined;
	/** Creates the feature's instance for one process. */
	readonly create: (parts: never) => object;
	/** Carries the types. It has no value. */
	readonly '~members'?: Members;
}

/** The types of the members that a feature adds to a service. */
export interface FeatureMembers {
	readonly environment?: unknown;
	readonly transaction?: unknown;
	/** Added to each client under `call`. */
	readonly client?: unknown;
	/** The members that the service may return beside `queries` and `commands`. */
	readonly implementation?: unknown;
	/** The service's complete transaction type. An `implementation` that depends on it refers to `this['~t']`. */
	readonly '~t'?: unknown;
}

/** The members that the features `U`, a union, add in one place. `unknown` for no features. */
export type AddedBy<U, Place extends keyof FeatureMembers, T = unknown> = [U] extends [never]
	? unknown
	: AsParameter<U, Place, T> extends (members: infer All) => void
		? All
		: never;

/** Inferring from a union of parameters gives their intersection. */
type AsParameter<U, Place extends string, T> =
	U extends Feature<infer Members>
		? (
				members: Members & { readonly '~t': T } extends Record<Place, infer Added>
					? Added
					: unknown,
			) => void
		: never;

/** A value that brings its feature along, such as an aggregate, so that the service need not list it in `uses`. */
export interface FeatureValue {
	readonly '~feature': Feature;
}

/**
 * Checks a list of features, which the compiler does not do for JavaScript.
 *
 * @param list Begins the error message: `` `uses` of 'orders' ``.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function checkFeatures(list: string, features: readonly Feature[]): void {
	const index = features.findIndex(
		(one) => typeof one?.name !== 'string' || typeof one.create !== 'function',
	);
	if (index === -1) return;
	throw new FlotillaError(
		'FLOTILLA_SERVICE_INVALID',
		`Entry ${index + 1} in ${list} is not a feature. List values such as \`locks\` from 'flotilla/locks', or results of feature() from 'flotilla/feature'.`,
	);
}

/** A result of `resource()` from `flotilla/feature`. */
export interface Resource<Name extends string = string, Client = unknown>
	extends Feature<{
		readonly environment: { readonly [Member in Name]: ResourceMethods<Client> };
	}> {
	readonly '~flotilla': 'resource';
	readonly name: Name;
	/** The schema of its settings; `undefined` when it has none. */
	readonly settings: Schema | undefined;
	/** The methods that may run twice without harm. */
	readonly idempotent: readonly string[];
	/** Carries the type. It has no value. */
	readonly '~client'?: Client;
	/** Present in a double: runs one of its methods. */
	readonly '~double'?: (method: string, args: readonly unknown[]) => Promise<unknown>;
}

/** The members of a client that a service can use: its methods that return a promise. */
export type ResourceMethods<Client> = {
	readonly [Name in keyof Client as Client[Name] extends (...args: never) => PromiseLike<unknown>
		? Name
		: never]: Client[Name];
};

export function isResource(value: object | undefined): value is Resource {
	return (value as Partial<Resource> | undefined)?.['~flotilla'] === 'resource';
}

/** A part of an app that lists features. */
interface User {
	readonly uses: readonly Feature[];
}

interface Users<S extends User> {
	readonly services: readonly S[];
	readonly features: readonly Feature[];
}

/** The resources of an app that these services use. */
export function resourcesOf({ services, features }: Users<User>): readonly Resource[] {
	return [...new Set([...features, ...services.flatMap(({ uses }) => uses)])].filter(isResource);
}

/** The features and resources of an app that have settings. */
export function featuresWithSettings({ services, features }: Users<User>): readonly Feature[] {
	return [...new Set([...features, ...services.flatMap(({ uses }) => uses)])].filter(
		({ settings }) => settings,
	);
}

/** Puts others in the place of the resources with their names. */
export function withResources<S extends User>(
	{ services, features }: Users<S>,
	others: readonly Resource[],
): Users<S> {
	const replaced = (one: Feature): Feature =>
		(isResource(one) && others.find(({ name }) => name === one.name)) || one;
	return {
		services: services.map((one) =>
			one.uses.some(isResource) ? { ...one, uses: one.uses.map(replaced) } : one,
		),
		features: features.map(replaced),
	};
}
