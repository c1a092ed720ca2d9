import type { StandardSchemaV1 } from '@standard-schema/spec';
import {
	type JsonSchema,
	jsonSchemaOf,
	resolveReference,
	type Schema,
} from '../contract/schema.ts';
import { nearest } from '../errors/nearest.ts';
import { rejectProblems } from '../errors/unknown-options.ts';
import type { Host } from '../host/host.ts';
import { type App, externalApisOf } from '../service/app.ts';
import type { Service } from '../service/service.ts';
import { featuresWithSettings } from '../service/uses.ts';

/**
 * Reads the settings of the services that run here and of their resources, by name.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: lists everything that is wrong, without any value.
 */
export async function readSettings(
	app: App,
	services: readonly Service[],
	given: Readonly<Record<string, object>> = {},
	{ environment = {} }: Host,
): Promise<ReadonlyMap<string, unknown>> {
	const known = ownersOf(app, app.services, app.externalApis).map(({ name }) => name);
	const problems = Object.keys(given)
		.filter((name) => !known.includes(name))
		.map(
			(name) =>
				`'settings' names '${name}', which the app lacks. Did you mean '${nearest(name, known)}'?`,
		);
	const settings = new Map<string, unknown>();
	for (const { name, schema } of ownersOf(app, services, externalApisOf(app, services))) {
		if (schema === undefined) {
			if (Object.keys(given[name] ?? {}).length > 0)
				problems.push(`'settings' names '${name}', which has no settings.`);
			continue;
		}
		const sources = { environment, values: given[name] };
		settings.set(name, await settingsOfService(name, schema, sources, problems));
	}
	rejectProblems(problems);
	return settings;
}

/** Everything that may have settings. */
function ownersOf({ features }: App, services: readonly Service[], apis: App['externalApis']) {
	const resources = featuresWithSettings({ services, features });
	return [
		...[...services, ...apis].map(({ contract, settings }) => ({
			name: contract.name,
			schema: settings,
		})),
		...resources.map(({ name, settings }) => ({ name, schema: settings })),
	];
}

interface Sources {
	readonly environment: NonNullable<Host['environment']>;
	readonly values: unknown;
}

interface Given {
	readonly value: unknown;
	/** Where the value comes from, for errors. */
	readonly source: string;
}

/**
 * Reads the settings of a service from given values, which the environment overrides. Ignores other variables with its
 * prefix, because container platforms derive some from the names of services. Adds what is wrong to `problems`.
 */
async function settingsOfService(
	service: string,
	schema: Schema,
	{ environment, values = {} }: Sources,
	problems: string[],
): Promise<unknown> {
	const root = jsonSchemaOf(schema);
	if (root.type !== 'object')
		throw new TypeError('The schema of a configuration must describe an object.');
	const properties = (root.properties ?? {}) as Readonly<Record<string, JsonSchema>>;
	const given = readValues(service, values, Object.keys(properties), problems);
	for (const [key, json] of Object.entries(properties)) {
		const source = variableOf(service, key);
		const text = environment[source];
		if (text !== undefined) given.set(key, { value: parsed(text, typesOf(json, root)), source });
	}
	const input = Object.fromEntries([...given].map(([key, { value }]) => [key, value]));
	const result = await schema['~standard'].validate(input);
	if (result.issues === undefined) return result.value;
	const sourceOf = (key: string): string => given.get(key)?.source ?? variableOf(service, key);
	problems.push(...result.issues.map((issue) => problemOf(issue, sourceOf)));
	return undefined;
}

function readValues(
	service: string,
	values: unknown,
	known: readonly string[],
	problems: string[],
): Map<string, Given> {
	const given = new Map<string, Given>();
	if (typeof values !== 'object' || values === null || Array.isArray(values)) {
		problems.push(`The settings of ${service} must be an object.`);
		return given;
	}
	for (const [key, value] of Object.entries(values)) {
		const source = `'${key}' in the settings of ${service}`;
		const hint = known.length === 0 ? '' : ` Did you mean ${nearest(key, known)}?`;
		if (known.includes(key)) given.set(key, { value, source });
		else problems.push(`The key ${source} is unknown.${hint}`);
	}
	return given;
}

function typesOf(json: JsonSchema, root: JsonSchema): readonly unknown[] {
	if (typeof json.$ref === 'string') {
		return typesOf(resolveReference(json.$ref, root) as JsonSchema, root);
	}
	const branches = (json.anyOf ?? json.oneOf ?? json.allOf) as readonly JsonSchema[] | undefined;
	return branches?.flatMap((branch) => typesOf(branch, root)) ?? [json.type].flat();
}

/** Converts a variable to the type of its setting. A string that does not fit stays, and the schema rejects it. */
function parsed(text: string, types: readonly unknown[]): unknown {
	const isNumber = types.includes('number') || types.includes('integer');
	if (isNumber && /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text)) return Number(text);
	if (types.includes('boolean') && (text === 'true' || text === 'false')) return text === 'true';
	return text;
}

function problemOf(
	{ message, path = [] }: StandardSchemaV1.Issue,
	sourceOf: (key: string) => string,
): string {
	const [key = '', ...below] = path.map((one) => String(typeof one === 'object' ? one.key : one));
	return `${[sourceOf(key), ...below].join('.')}: ${message}${/[.!?]$/.test(message) ? '' : '.'}`;
}

function variableOf(service: string, key: string): string {
	return `${service.replaceAll('-', '_')}_${key.replaceAll(/[A-Z]/g, '_$&')}`.toUpperCase();
}
