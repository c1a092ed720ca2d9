// Finds the unions that would drop a field of a correct value, before anything runs. `union-values.ts` catches the other values.
import type { Contract } from './contract.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { travellingSchemas } from './json-schema.ts';
import { nodesOf } from './json-schema-nodes.ts';
import { type JsonSchema, resolveReference } from './schema.ts';
import { typeOf } from './unknown-fields.ts';

/** The libraries whose objects drop unknown fields, and whose unions take the first alternative that matches. */
const DROPPING_VENDORS: readonly string[] = ['zod', 'valibot'];

/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: an alternative matches values of a later one, but lacks one of its fields. */
export function checkUnions(contract: Contract): void {
	const seen = new Set<unknown>();
	for (const [place, { schema }] of travellingSchemas(contract, '')) {
		if (!DROPPING_VENDORS.includes(schema.schema['~standard'].vendor)) continue;
		for (const node of nodesOf([schema.json], schema.json, seen)) {
			const field = node.anyOf && new Alternatives(schema.json).lostBy(node);
			if (typeof field !== 'string') continue;
			throwInvalidContract(
				`${contract.name}@${contract.version} is invalid: a union in ${place} would drop the field '${field}', because an earlier alternative without it matches too. Put the alternative with more fields first, or make the objects strict (z.strictObject).`,
			);
		}
	}
}

/** Compares alternatives. In doubt, two of them have no value in common. */
class Alternatives {
	readonly #root: JsonSchema;
	/** The results for pairs, which also end a recursion. */
	readonly #overlaps = new Map<JsonSchema, Map<JsonSchema, boolean>>();
	readonly #compared = new Map<JsonSchema, Set<JsonSchema>>();

	constructor(root: JsonSchema) {
		this.#root = root;
	}

	/** The path of a field that a union drops. */
	lostBy(union: JsonSchema): string | undefined {
		const branches = (union.anyOf as readonly unknown[]).map((one) => this.#of(one));
		for (const [index, branch] of branches.entries()) {
			for (const later of branch) {
				for (const earlier of branches.slice(0, index).flat()) {
					const field = this.#overlap(earlier, later) ? this.#lost(earlier, later) : undefined;
					if (field !== undefined) return field;
				}
			}
		}
		return undefined;
	}

	#lost(earlier: JsonSchema, later: JsonSchema): string | undefined {
		const compared = this.#compared.get(earlier) ?? new Set();
		if (earlier === later || compared.has(later)) return undefined;
		this.#compared.set(earlier, compared.add(later));
		if (earlier.items !== undefined) return this.#lostBelow(earlier.items, later.items);
		if (earlier.properties === undefined) return undefined;
		const drops = earlier.additionalProperties === undefined;
		if (drops && later.additionalProperties) return '*';
		const own = fieldsOf(earlier);
		for (const [name, schema] of fieldsOf(later)) {
			if (drops && !own.has(name) && this.#of(schema).length > 0) return name;
			const below = this.#lostBelow(own.get(name), schema);
			if (below !== undefined) return `${name}.${below}`;
		}
		return undefined;
	}

	#lostBelow(earlier: unknown, later: unknown): string | undefined {
		for (const one of this.#of(later)) {
			const first = this.#of(earlier).find((other) => this.#overlap(other, one));
			const field = first && this.#lost(first, one);
			if (field !== undefined) return field;
		}
		return undefined;
	}

	/** Whether `earlier` accepts a value of `later` that has only the fields of `later`. */
	#overlap(earlier: JsonSchema, later: JsonSchema): boolean {
		const known = this.#overlaps.get(earlier) ?? new Map<JsonSchema, boolean>();
		if (!known.has(later)) {
			this.#overlaps.set(earlier, known.set(later, false));
			known.set(later, this.#compare(earlier, later));
		}
		return known.get(later) as boolean;
	}

	#compare(earlier: JsonSchema, later: JsonSchema): boolean {
		if (earlier.allOf !== undefined || later.allOf !== undefined) return false;
		if (earlier.type !== 'object' || later.type !== 'object') return shareValues(earlier, later);
		const [own, other] = [fieldsOf(earlier), fieldsOf(later)];
		return [earlier, later]
			.flatMap(({ required = [] }) => required as readonly string[])
			.every((name) => {
				if (!own.has(name)) return earlier.additionalProperties !== false;
				return this.#of(own.get(name)).some((one) =>
					this.#of(other.get(name)).some((two) => this.#overlap(one, two)),
				);
			});
	}

	/** The alternatives of a schema in their order, without references. */
	#of(schema: unknown, seen: Set<unknown> = new Set()): readonly JsonSchema[] {
		if (!schema || seen.has(schema)) return [];
		if (schema === true) return [{}];
		seen.add(schema);
		const node = schema as JsonSchema;
		if (typeof node.$ref === 'string')
			return this.#of(resolveReference(node.$ref, this.#root), seen);
		const branches = node.anyOf ?? node.oneOf;
		if (Array.isArray(branches)) return branches.flatMap((one) => this.#of(one, seen));
		return node.not === undefined ? [node] : [];
	}
}

function fieldsOf({ properties = {} }: JsonSchema): ReadonlyMap<string, unknown> {
	return new Map(Object.entries(properties as JsonSchema));
}

function shareValues(one: JsonSchema, other: JsonSchema): boolean {
	const [first, second] = [one, other].map((node) =>
		'const' in node ? [node.const] : (node.enum as unknown[] | undefined),
	);
	if (first && second) return first.some((value) => second.includes(value));
	const [types, otherTypes] = [typesOf(one, first), typesOf(other, second)];
	if (types.length > 0 && otherTypes.length > 0 && !types.some((type) => otherTypes.includes(type)))
		return false;
	const rules = [first, second].map((constants, index) => {
		const {
			pattern,
			format,
			minimum,
			maximum,
			exclusiveMinimum,
			exclusiveMaximum,
			minLength,
			maxLength,
			minItems,
			maxItems,
		} = index === 0 ? one : other;
		const bounds = [
			minimum,
			maximum,
			exclusiveMinimum,
			exclusiveMaximum,
			minLength,
			maxLength,
			minItems,
			maxItems,
		].map((bound) => (Math.abs(Number(bound)) < Number.MAX_SAFE_INTEGER ? bound : undefined));
		return [constants && 'constants', pattern, format, ...bounds].join();
	});
	return rules[0] === rules[1] || rules.some((text) => /^,*$/.test(text));
}

function typesOf(
	{ type = [] }: JsonSchema,
	constants: readonly unknown[] | undefined,
): readonly unknown[] {
	return constants?.map(typeOf) ?? [type].flat().map((one) => (one === 'integer' ? 'number' : one));
}
