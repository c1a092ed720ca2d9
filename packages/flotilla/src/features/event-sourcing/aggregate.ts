import type { LoggedType } from '../../contract/compile-events.ts';
import { isMemberName, memberNameRule } from '../../contract/naming.ts';
import { type OutputOf, type Schema, type WireSchema, wireSchema } from '../../contract/schema.ts';
import { problemOfUpcasters, upcastersOf } from '../../contract/upcast.ts';
import type { AnyAggregate } from '../../service/service.ts';
import type {
	Aggregate,
	AggregateDefinition,
	AggregateEvent,
	AggregateEvents,
} from './definition.ts';
import { eventSourcing } from './feature.ts';
import { type Model, stateJson } from './fold.ts';
import { repositoriesMember, throwInvalidAggregate } from './model.ts';

/**
 * Defines an aggregate. List it in the options of its service: `service(Orders, { migrations, aggregates: [Order] }, …)`.
 *
 * @param name In camelCase. It is part of the names of its streams, `order/17`, so it must never change.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 * @example
 * const Counter = aggregate('counter', {
 *   state: z.number(),
 *   initial: 0,
 *   events: { added: z.object({ amount: z.number() }) },
 *   evolve: { added: (sum, { amount }) => sum + amount },
 * });
 */
export function aggregate<S extends Schema, E extends AggregateEvents>(
	name: string,
	definition: AggregateDefinition<S, E>,
): Aggregate<OutputOf<S>, E> {
	type Repository = Pick<Aggregate<OutputOf<S>, E>, 'change' | 'at' | 'history'>;
	const repositoryOf = (t: object): Repository => {
		const handle: { readonly [repositoriesMember]?: Pick<Map<AnyAggregate, Repository>, 'get'> } =
			t;
		return (
			handle[repositoriesMember]?.get(made) ??
			throwInvalidAggregate(name, 'the service that uses it does not list it in `aggregates`')
		);
	};
	const made: Aggregate<OutputOf<S>, E> & { readonly '~model': Model } = {
		'~flotilla': 'aggregate',
		'~feature': eventSourcing,
		'~model': compile(name, definition as never),
		'~events': Object.keys(definition.events),
		name,
		change: (t, id, decide, options) => repositoryOf(t).change(t, id, decide, options),
		at: (t, id, moment, options) => repositoryOf(t).at(t, id, moment, options),
		history: (t, id, page) => repositoryOf(t).history(t, id, page),
	};
	return made;
}

function compile(name: string, definition: AggregateDefinition<Schema, AggregateEvents>): Model {
	const { evolve, retired = [], revision, allTenants = false } = definition;
	if (typeof allTenants !== 'boolean')
		throwInvalidAggregate(name, '`allTenants` must be true or false');
	if (!isMemberName(name)) throwInvalidAggregate(name, `its name must be ${memberNameRule}`);
	const events = new Map<string, LoggedType>();
	for (const [event, given] of Object.entries(definition.events)) {
		if (!isMemberName(event))
			throwInvalidAggregate(name, `the name '${event}' must be ${memberNameRule}`);
		if (typeof evolve[event] !== 'function')
			throwInvalidAggregate(name, `\`evolve\` lacks '${event}'`);
		events.set(event, { ...privateType(name, event, given), allTenants });
	}
	const used = retired.find((event) => event in evolve);
	if (used !== undefined)
		throwInvalidAggregate(name, `'${used}' is retired, but still in \`evolve\``);
	const state = compiled(name, 'its state', () => cachedWireSchema(definition.state));
	const initial = compiled(name, '`initial`', () =>
		stateJson(state, definition.initial, 'a new stream'),
	);
	return { name, state, initial, events, evolve, retired, revision, allTenants };
}

function privateType(aggregateName: string, name: string, given: AggregateEvent): LoggedType {
	const options: Exclude<AggregateEvent, Schema> = '~standard' in given ? { data: given } : given;
	// The compiler accepts a misspelt `personal`, which would leave the fields readable forever.
	const known = [
		'data',
		'from',
		'unversioned',
		'personal',
		'description',
		'key',
		'erases',
		'allTenants',
	];
	const unknown = Object.keys(options).find((key) => !known.includes(key));
	if (unknown !== undefined)
		throwInvalidAggregate(aggregateName, `'${name}' has the unknown key '${unknown}'`);
	const { unversioned, personal } = options;
	const upcasters = upcastersOf(options);
	const problem = problemOfUpcasters({ upcasters, unversioned });
	if (problem !== undefined) throwInvalidAggregate(aggregateName, `in '${name}', ${problem}`);
	const data = compiled(aggregateName, `the data of '${name}'`, () =>
		cachedWireSchema(options.data),
	);
	const erases = 'erases' in options && options.erases === true;
	return {
		name,
		address: `${aggregateName}/${name}`,
		data,
		upcasters,
		unversioned,
		personal,
		erases,
	};
}

/** Cached, because each process of a simulation defines its aggregates again, with the schemas of shared modules. */
const wireSchemas = new WeakMap<Schema, WireSchema>();

function cachedWireSchema(schema: Schema): WireSchema {
	const wire = wireSchemas.get(schema) ?? wireSchema(schema);
	wireSchemas.set(schema, wire);
	return wire;
}

function compiled<T>(name: string, part: string, make: () => T): T {
	try {
		return make();
	} catch (error) {
		return throwInvalidAggregate(name, `${part} is unusable (${(error as Error).message})`);
	}
}
