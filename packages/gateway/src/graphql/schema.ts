import type { Contract } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import {
	GraphQLBoolean,
	GraphQLError,
	type GraphQLFieldConfig,
	type GraphQLFieldConfigMap,
	GraphQLObjectType,
	GraphQLSchema,
	type GraphQLSchemaConfig,
	validateSchema,
} from 'graphql';
import { deprecationInWords } from '../deprecation.ts';
import type { Link } from '../graphql-link.ts';
import { reachableOperations } from '../pipeline/operation-pipeline.ts';
import { throwInvalidOptions } from '../rejections.ts';
import { inputOf } from './input.ts';
import type { RequestCalls } from './request-calls.ts';
import { capitalised, itemIn, SchemaTypes, type TypedValue } from './schema-types.ts';

type Field = GraphQLFieldConfig<unknown, RequestCalls>;
type Fields = GraphQLFieldConfigMap<unknown, RequestCalls>;

/** Marks a field whose resolver calls a service. */
const asCall = { isCall: true };

/**
 * Makes the schema of all operations that callers from outside can reach: `productsSearch` for the query `search` of
 * `products`, `productsV2Search` in its second version.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a link leads nowhere, two schemas have the same name, or there is no
 *   query.
 */
export function graphqlSchema(
	contracts: readonly Contract[],
	links: readonly Link[],
): GraphQLSchema {
	const linkFields = new LinkFields(contracts, links);
	const types = new SchemaTypes((type, own) => linkFields.of(type, own, types));
	const roots = { Query: {} as Fields, Mutation: {} as Fields, Subscription: {} as Fields };
	for (const contract of contracts.toSorted((a, b) => a.version - b.version)) {
		for (const operation of reachableOperations(contract)) {
			const root = operation.streaming
				? 'Subscription'
				: operation.kind === 'query'
					? 'Query'
					: 'Mutation';
			roots[root][nameOf(operation)] = fieldOf(operation, types);
		}
	}
	const [query, mutation, subscription] = Object.entries(roots).map(([name, fields]) =>
		Object.keys(fields).length === 0 && name !== 'Query'
			? undefined
			: new GraphQLObjectType({ name, fields }),
	);
	const schema = buildSchema({ query, mutation, subscription });
	linkFields.rejectUnused();
	const [problem] = validateSchema(schema);
	if (problem !== undefined)
		throwInvalidOptions(`its contracts make no GraphQL schema: ${problem.message}`);
	return schema;
}

/** The library throws for a name that GraphQL does not allow. */
function buildSchema(config: GraphQLSchemaConfig): GraphQLSchema {
	try {
		return new GraphQLSchema(config);
	} catch (error) {
		if (!(error instanceof GraphQLError)) throw error;
		return throwInvalidOptions(`its contracts make no GraphQL schema: ${error.message}`);
	}
}

function nameOf({ service, name, version }: Operation): string {
	const [first = '', ...words] = service.split('-');
	const prefix = [first, ...words.map(capitalised)].join('');
	return `${prefix}${version === 1 ? '' : `V${version}`}${capitalised(name)}`;
}

function fieldOf(operation: Operation, types: SchemaTypes): Field {
	const { description, input, kind, streaming } = operation;
	const args = input === undefined ? {} : types.inputFields(wholeOf(operation, input.json, true));
	const deprecationReason = operation.deprecated && deprecationInWords(operation.deprecated);
	const common = { description, deprecationReason, args, type: resultKindOf(operation, types) };
	if (streaming) {
		return {
			...common,
			subscribe: (_, given, calls, info) =>
				calls.stream(operation, inputOf(operation, given, { info, cost: calls.cost })),
			resolve: (value) => value,
		};
	}
	if (kind === 'query') {
		return {
			...common,
			extensions: asCall,
			resolve: (_, given, calls, info) =>
				calls.query(operation, inputOf(operation, given, { info, cost: calls.cost })),
		};
	}
	return {
		...common,
		extensions: asCall,
		resolve: async (_, given, calls, info) => {
			const input = inputOf(operation, given, { info, cost: calls.cost });
			const response = await calls.command(operation, input, String(info.path.key));
			return operation.output === undefined ? true : response;
		},
	};
}

/** The type of a result. It may be `null`, so that the failure of one field does not affect the others. */
function resultKindOf(operation: Operation, types: SchemaTypes): Field['type'] {
	const { output } = operation;
	return output === undefined
		? GraphQLBoolean
		: types.output(wholeOf(operation, output.json, false));
}

/** The input or the result of an operation as a whole. */
function wholeOf(operation: Operation, root: TypedValue['root'], required: boolean): TypedValue {
	const place = capitalised(nameOf(operation));
	return { schemas: [root], root, required, place, version: operation.version };
}

function linkFieldOf(link: Link, operation: Operation, types: SchemaTypes): Field {
	const { batching } = link;
	const common = { description: operation.description, extensions: asCall };
	if (batching === undefined) {
		return {
			...common,
			type: resultKindOf(operation, types),
			resolve: (parent, _, calls) => {
				const input = link.inputOf(parent as never);
				return input === undefined ? undefined : calls.linked(operation, input);
			},
		};
	}
	const item =
		operation.output && itemIn(wholeOf(operation, operation.output.json, false), batching);
	if (item === undefined) {
		const place = batching.list === undefined ? '' : ` in '${batching.list}'`;
		throwInvalidOptions(
			`the link ${link.field} needs a list of objects with the field '${batching.keyField}'${place}, which ${operation.address} does not return`,
		);
	}
	return {
		...common,
		type: types.output(item),
		resolve: (parent, _, calls) => {
			const key = link.inputOf(parent as never) ?? undefined;
			return key === undefined ? undefined : calls.batched(operation, batching, key);
		},
	};
}

/** The fields that links add to types. */
class LinkFields {
	readonly #contracts: readonly Contract[];
	readonly #unused: Set<Link>;

	constructor(contracts: readonly Contract[], links: readonly Link[]) {
		this.#contracts = contracts;
		this.#unused = new Set(links);
	}

	/** @param own The fields that the type has without links. */
	of(type: string, own: Fields, types: SchemaTypes): Fields {
		const fields: Fields = {};
		for (const link of this.#unused) {
			const [owner, name = ''] = link.field.split('.');
			if (owner !== type) continue;
			this.#unused.delete(link);
			if (name in own)
				throwInvalidOptions(`the type of the link ${link.field} has this field already`);
			const operation = this.#operationOf(link);
			fields[name] = linkFieldOf(link, operation, types);
		}
		return fields;
	}

	rejectUnused(): void {
		const [unused] = this.#unused;
		if (unused === undefined) return;
		throwInvalidOptions(`the link ${unused.field} names no object type of the results`);
	}

	#operationOf({ field, contract: { name, version }, query }: Link): Operation {
		const contract = this.#contracts.find((one) => one.name === name && one.version === version);
		const operation = contract && reachableOperations(contract).find((one) => one.name === query);
		return (
			operation ??
			throwInvalidOptions(
				`the link ${field} leads to ${name}@${version}/${query}, which callers from outside cannot reach`,
			)
		);
	}
}
