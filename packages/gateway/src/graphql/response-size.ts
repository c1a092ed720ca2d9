import { FlotillaError } from 'flotilla';
import {
	defaultFieldResolver,
	type GraphQLError,
	type GraphQLField,
	type GraphQLFieldResolver,
	type GraphQLResolveInfo,
	type GraphQLSchema,
	getNamedType,
	isLeafType,
	locatedError,
	OperationTypeNode,
	responsePathAsArray,
} from 'graphql';

const VALUE_LENGTH = 100;
const CALL_VALUES = 5;
const ERROR_VALUES = 100;

/** Counts the values of one response. Lists, aliases and links multiply, so the size of a document does not bound them. */
export class ResponseSize {
	readonly #max: number;
	#values = 0;
	#rejection: GraphQLError | undefined;

	constructor(max: number) {
		this.#max = max;
	}

	/** Counts a field that waits for a call, which costs more than others. */
	pending(): void {
		this.#values += CALL_VALUES;
	}

	/** @throws {GraphQLError} The response is too large. All further fields get the same error: new ones are expensive. */
	add(values: number, { fieldNodes, path, operation }: GraphQLResolveInfo): void {
		this.#values += values;
		if (this.#values <= this.#max) return;
		if (this.#rejection !== undefined) throw this.#rejection;
		const message = `The response has more than ${this.#max} values, so the rest of it is missing.`;
		const effect = operation.operation === OperationTypeNode.MUTATION ? 'unknown' : 'none';
		const cause = new FlotillaError('FLOTILLA_QUERY_TOO_LARGE', message, { effect });
		this.#rejection = locatedError(cause, fieldNodes, responsePathAsArray(path));
		throw this.#rejection;
	}
}

/** Makes every field count for the `size` of its context, also those of introspection, which all schemas share. */
export function countFields(schema: GraphQLSchema): void {
	const getField = schema.getField.bind(schema);
	const counting = new Map<GraphQLField | undefined, GraphQLField>();
	schema.getField = (type, name) => {
		const field = getField(type, name);
		if (field !== undefined && !counting.has(field)) {
			counting.set(field, Object.create(field, { resolve: { value: countingResolver(field) } }));
		}
		return counting.get(field);
	};
}

function countingResolver({
	type,
	resolve = defaultFieldResolver,
}: GraphQLField): GraphQLFieldResolver<unknown, { readonly size: ResponseSize }> {
	const isLeaf = isLeafType(getNamedType(type));
	const valuesOf = (value: unknown): number => {
		const text = isLeaf && typeof value === 'object' ? JSON.stringify(value) : value;
		const items = Array.isArray(value) ? value.length : 0;
		return items + (typeof text === 'string' ? text.length / VALUE_LENGTH : 0);
	};
	return (source, args, context, info) => {
		const { size } = context;
		size.add(1 + String(info.path.key).length / VALUE_LENGTH, info);
		const counted = (value: unknown): unknown => {
			size.add(valuesOf(value), info);
			return value;
		};
		const value = resolve(source, args, context, info);
		if (!(value instanceof Promise)) return counted(value);
		size.pending();
		return value.then(counted, (error: unknown) => {
			size.add(ERROR_VALUES, info);
			throw error;
		});
	};
}
