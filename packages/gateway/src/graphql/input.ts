import type { Operation } from 'flotilla/internal';
import {
	type GraphQLArgument,
	type GraphQLInputField,
	type GraphQLInputType,
	type GraphQLResolveInfo,
	isInputObjectType,
	isListType,
	isNonNullType,
} from 'graphql';
import { rejectUnknownFields } from '../request-input.ts';
import type { RequestCost } from './request-cost.ts';

type Values = Readonly<Record<string, unknown>>;

interface Place {
	readonly info: GraphQLResolveInfo;
	readonly cost: RequestCost;
}

/**
 * Makes the input of an operation from the arguments of its field. Clients of GraphQL send `null` for an absent value,
 * so it counts as absent where the schema has no `null`.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: a value of the type `JSON` has fields that the schema does not know.
 */
export function inputOf(operation: Operation, given: Values, { info, cost }: Place): unknown {
	if (operation.input === undefined) return undefined;
	// A variable that is used many times makes a large input of a small request.
	cost.addValue(given);
	const field = info.parentType.getFields()[info.fieldName];
	const input = read(field?.args ?? [], given);
	rejectUnknownFields(operation, input);
	return input;
}

function read(fields: Iterable<GraphQLArgument | GraphQLInputField>, given: Values): Values {
	const input: Record<string, unknown> = {};
	for (const { name, type, extensions } of fields) {
		const value = given[name];
		if (value === undefined || (value === null && extensions.mayBeNull !== true)) continue;
		input[name] = readValue(type, value);
	}
	return input;
}

function readValue(type: GraphQLInputType, value: unknown): unknown {
	if (isNonNullType(type)) return readValue(type.ofType, value);
	if (value === null) return null;
	if (isListType(type)) {
		return (value as readonly unknown[]).map((item) => readValue(type.ofType, item));
	}
	if (isInputObjectType(type)) return read(Object.values(type.getFields()), value as Values);
	return value;
}
