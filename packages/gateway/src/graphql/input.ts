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

/** Reads a value that is not `null`. */
type Reader = (value: unknown) => unknown;

interface FieldPlan {
	readonly name: string;
	readonly mayBeNull: boolean;
	readonly reader: Reader;
}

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
	const input = read(plansOf(field?.args ?? []), given);
	rejectUnknownFields(operation, input);
	return input;
}

function read(plans: readonly FieldPlan[], given: Values): Values {
	const input: Record<string, unknown> = {};
	for (const { name, mayBeNull, reader } of plans) {
		const value = given[name];
		if (value === undefined || (value === null && !mayBeNull)) continue;
		input[name] = value === null ? null : reader(value);
	}
	return input;
}

function plansOf(fields: readonly (GraphQLArgument | GraphQLInputField)[]): readonly FieldPlan[] {
	return fields.map(({ name, type, extensions }) => ({
		name,
		mayBeNull: extensions.mayBeNull === true,
		reader: readerOf(type),
	}));
}

/** Inspects a type once for all items of a list. */
function readerOf(type: GraphQLInputType): Reader {
	if (isNonNullType(type)) return readerOf(type.ofType);
	if (isListType(type)) {
		const reader = readerOf(type.ofType);
		return (items) =>
			(items as readonly unknown[]).map((item) => (item === null ? null : reader(item)));
	}
	if (!isInputObjectType(type)) return (value) => value;
	// A type may contain itself, so its fields are planned when the first value arrives.
	let plans: readonly FieldPlan[] | undefined;
	return (value) => {
		plans ??= plansOf(Object.values(type.getFields()));
		return read(plans, value as Values);
	};
}
