/** The public description of zod 4 schemas; the platform does not depend on zod. */
export interface ZodSchema {
	readonly _zod?: {
		readonly def?: ZodDefinition;
		readonly parent?: ZodSchema;
		readonly constr?: new (
			definition: ZodDefinition,
		) => {
			safeParse(
				value: unknown,
				options: { readonly jitless: boolean },
			): { readonly data?: Readonly<Record<string, unknown>> };
		};
	};
}

interface ZodDefinition {
	readonly type: string;
	readonly shape?: Readonly<Record<string, ZodSchema>>;
	readonly catchall?: ZodSchema;
	readonly element?: ZodSchema;
	readonly items?: readonly ZodSchema[];
	readonly rest?: ZodSchema | null;
	readonly valueType?: ZodSchema;
	readonly options?: readonly ZodSchema[];
	readonly left?: ZodSchema;
	readonly right?: ZodSchema;
	readonly innerType?: ZodSchema;
	readonly in?: ZodSchema;
	readonly out?: ZodSchema;
	readonly keyType?: ZodSchema;
	readonly getter?: () => ZodSchema;
	readonly checks?: readonly ZodSchema[];
	readonly check?: string;
	readonly transform?: unknown;
	/** See `DescribeFiles`. */
	readonly '~files'?: unknown;
}

/**
 * Whether a zod schema builds every object that it returns, and never passes an object of its input to
 * functions of the contract's author. `any`, loose objects, `preprocess` and the like do pass them on.
 * An unknown kind of schema counts as one that does.
 *
 * Reads the definition, not the JSON Schema, because `meta()` can override that.
 */
export function copiesObjects(schema: unknown): boolean {
	return everyPart(schema, partsOf);
}

/** Whether a schema is one of zod that has no codec, `transform`, `preprocess` or `overwrite`, such as `trim`. */
export function lacksConversions(schema: unknown): boolean {
	return everyPart(schema, (definition) => {
		const { type, checks = [] } = definition;
		if (type === 'pipe' || checks.some((one) => one._zod?.def?.check === 'overwrite'))
			return undefined;
		return type === 'any' || type === 'unknown' ? [] : partsOf(definition);
	});
}

/** Whether two zod schemas both have a codec, `transform` or `preprocess` in one field of a value. */
export function bothConvert(one: unknown, other: unknown): boolean {
	const [fields, otherFields] = [one, other].map(
		(schema) => (schema as ZodSchema | undefined)?._zod?.def?.shape,
	);
	if (fields === undefined || otherFields === undefined) return converts(one) && converts(other);
	return Object.entries(otherFields).some(
		([name, field]) => converts(field) && converts(fields[name]),
	);
}

function converts(root: unknown): boolean {
	const found = new Set([(root ?? {}) as ZodSchema]);
	for (const schema of found) {
		if (schema._zod?.def?.transform !== undefined) return true;
		for (const inner of innerSchemasOf(schema)) found.add(inner);
	}
	return false;
}

/** Whether `visit` returns the parts of a schema, and of each of those. */
export function everyPart(
	schema: unknown,
	visit: typeof partsOf,
	seen: Set<unknown> = new Set(),
): boolean {
	if (seen.has(schema)) return true;
	seen.add(schema);
	const definition = (schema as ZodSchema)._zod?.def;
	return (
		definition !== undefined &&
		visit(definition)?.every((part) => everyPart(part, visit, seen)) === true
	);
}

/** The schemas that contribute to the result; `undefined` for a kind that may pass on its input. */
export function partsOf(definition: ZodDefinition): readonly unknown[] | undefined {
	switch (definition.type) {
		case 'string':
		case 'number':
		case 'boolean':
		case 'null':
		case 'enum':
		case 'literal':
		case 'template_literal':
			return [];
		case 'object':
			return [
				...Object.values(definition.shape ?? {}),
				// Without a catchall, unknown keys are dropped; `never` is that of a strict object.
				...(definition.catchall === undefined || isNever(definition.catchall)
					? []
					: [definition.catchall]),
			];
		case 'array':
			return [definition.element];
		case 'tuple':
			return [...(definition.items ?? []), ...(definition.rest ? [definition.rest] : [])];
		case 'record':
			return [definition.valueType];
		case 'union':
			return definition.options;
		case 'intersection':
			return [definition.left, definition.right];
		case 'optional':
		case 'nullable':
		case 'nonoptional':
		case 'default':
		case 'prefault':
		case 'readonly':
			return [definition.innerType];
		case 'lazy':
			return [definition.getter?.()];
		case 'pipe':
			// The later schemas get the output of the first.
			return [definition.in];
		default:
			return undefined;
	}
}

/** All schemas directly within one, of any kind. */
export function innerSchemasOf(schema: ZodSchema): readonly ZodSchema[] {
	const definition = schema._zod?.def;
	if (definition === undefined) return [];
	const { shape = {}, items = [], options = [], getter } = definition;
	const single = [
		...(['catchall', 'element', 'rest', 'keyType', 'valueType'] as const),
		...(['left', 'right', 'innerType', 'in', 'out'] as const),
	].flatMap((key) => definition[key] ?? []);
	return [...Object.values(shape), ...items, ...options, ...single, ...(getter ? [getter()] : [])];
}

function isNever(schema: ZodSchema): boolean {
	return schema._zod?.def?.type === 'never';
}
