import { UsageError } from '@flotilla/server/cli';
import { type JsonSchema, resolveReference } from 'flotilla/internal';
import { Names } from '../names.ts';
import type { Notes } from '../notes.ts';
import { furtherChecks, uncheckedRule } from './further-rules.ts';
import { heirsFields } from './heirs.ts';
import { boundsOf, hasRules, impliedType, listsAllFields, rulesOf } from './keywords.ts';
import { merged } from './merge.ts';
import { boundRules, checkConstants, constantRules, stringRules } from './scalar-rules.ts';
import {
	alternativesOf,
	referenceTo,
	type SchemaNode,
	unionOf,
	withChecks,
} from './schema-node.ts';
import { type Use, Variants } from './variants.ts';

/** YAML aliases and `allOf` can make a small file expand without end. */
const SCHEMAS_MAX = 1_000_000;
const DEPTH_MAX = 200;
const TYPES = ['string', 'number', 'boolean', 'null', 'array', 'object'];
const KEPT_ANNOTATION = /^(?:default|deprecated|description|readOnly|writeOnly)$/;

/** Reduces the schemas of a document, in the dialects of OpenAPI 3.0 and 3.1, to `SchemaNode`. */
export class SchemaReader {
	readonly #definitions = new Map<string, SchemaNode>();
	readonly #root: JsonSchema;
	readonly #notes: Notes;
	/** Whether Flotilla has exported the document, whose schemas must then come back exactly. */
	readonly #isOwn: boolean;
	readonly #names = new Names();
	readonly #keys = new Map<unknown, string>();
	/** The definitions that have yet to be read. */
	readonly #pending = new Map<string, { readonly raw: unknown; readonly id: string | undefined }>();
	/** The schemas around the current one. */
	readonly #open = new Set<unknown>();
	/** By their two parts. Each is one object, so that `#open` recognizes a recursion through it. */
	readonly #intersections = new Map<unknown, Map<unknown, JsonSchema>>();
	readonly #variants = new Variants(this.#definitions, (name) => this.#freeKey(name));
	#count = 0;
	/** Whether the current schema is a condition, in which even a stricter reading could let a wrong value pass. */
	#isExact = false;

	constructor(root: object, { notes, isOwn }: { readonly notes: Notes; readonly isOwn: boolean }) {
		this.#root = root as JsonSchema;
		this.#notes = notes;
		this.#isOwn = isOwn;
	}

	get definitions(): ReadonlyMap<string, SchemaNode> {
		return this.#definitions;
	}

	/** Reads a schema, and the definitions that it needs. @param place Its name in notes. */
	read(schema: unknown, place: string): SchemaNode {
		const node = this.#read(schema, place);
		for (const [key, { raw, id }] of this.#pending) {
			this.#definitions.set(key, { ...this.#read(raw, key), ...(id !== undefined && { id }) });
		}
		this.#pending.clear();
		return node;
	}

	/**
	 * The form of a schema for one use.
	 *
	 * @throws {Inexpressible} It would accept or reveal more than the document allows.
	 */
	variantOf(node: SchemaNode, use: Use): SchemaNode {
		return this.#variants.of(node, use);
	}

	#freeKey(name: string): string {
		const isTaken = name in (resolveReference('#/components/schemas', this.#root) as object);
		return this.#names.take(isTaken ? `${name}Variant` : name);
	}

	alternativesOf(node: SchemaNode): readonly SchemaNode[] {
		return alternativesOf(node, this.#definitions);
	}

	#read(schema: unknown, place: string): SchemaNode {
		if (typeof schema !== 'object' || schema === null) return schema === false ? { anyOf: [] } : {};
		if (this.#open.has(schema)) return this.#define(schema, place, undefined);
		if (++this.#count > SCHEMAS_MAX || this.#open.size > DEPTH_MAX) {
			throw new UsageError(
				`The schema at ${place.slice(0, 100)} expands to more than ${SCHEMAS_MAX} parts or ${DEPTH_MAX} levels. Nothing was written.`,
			);
		}
		const raw = schema as JsonSchema;
		checkConstants(raw, (reason) => this.#notes.add(place, reason));
		this.#open.add(raw);
		const node = this.#readRules(rulesOf(raw), place);
		this.#open.delete(raw);
		if (raw.discriminator !== undefined && node.type === 'object') {
			this.#notes.add(
				place,
				'A base schema with a discriminator keeps the fields of its heirs, but does not check them',
			);
			node.additionalProperties ??= {};
			for (const [name, field] of heirsFields(raw, this.#root))
				node.properties = { [name]: this.#read(field, `${place}.${name}`), ...node.properties };
		}
		const kept = Object.entries(raw).filter(
			([keyword]) => KEPT_ANNOTATION.test(keyword) || (this.#isOwn && keyword.startsWith('x-')),
		);
		return {
			...(raw.nullable === true ? unionOf([node, { type: 'null' }]) : node),
			...Object.fromEntries(kept),
		};
	}

	#readRules(raw: JsonSchema, place: string): SchemaNode {
		if (JSON.stringify(raw.not) === '{}') return { anyOf: [] };
		if (
			raw.$ref !== undefined ||
			(raw.allOf !== undefined && !(this.#isOwn && raw.type === 'string'))
		)
			return this.#readParts(raw, place);
		if (raw.oneOf !== undefined || raw.anyOf !== undefined) return this.#readUnion(raw, place);
		const checks = furtherChecks(raw, {
			same: (schema) => this.#readCondition(schema, raw.type, place),
			part: (schema) => this.#readCondition(schema, undefined, place),
		});
		const unchecked = uncheckedRule(raw);
		for (const { keyword } of checks)
			this.#notes.add(
				place,
				`${this.#isOwn ? 'The' : 'In responses, the'} rule \`${keyword}\` is not checked`,
			);
		if (unchecked !== undefined)
			this.#notes.add(place, `Responses are not fully checked, because ${unchecked}`);
		return { ...withChecks(this.#readValues(raw, place), checks), ...(unchecked && { unchecked }) };
	}

	#readValues(raw: JsonSchema, place: string): SchemaNode {
		const values = 'const' in raw ? [raw.const] : raw.enum;
		if (
			Array.isArray(values) &&
			values.every((value) => typeof value !== 'object' || value === null)
		)
			return constantRules(values, raw, (reason) => this.#notes.add(place, reason));
		const implied = impliedType(raw);
		const types = [raw.type ?? (implied && this.#isExact ? TYPES : implied) ?? []]
			.flat()
			.map(String);
		return types.length === 0 ? {} : unionOf(types.map((type) => this.#readType(type, raw, place)));
	}

	/** @param type The type that the value is known to have. */
	#readCondition(schema: unknown, type: unknown, place: string): SchemaNode {
		const wasExact = this.#isExact;
		this.#isExact = true;
		const isTyped =
			type !== undefined &&
			typeof schema === 'object' &&
			impliedType(schema as JsonSchema) !== undefined;
		const node = this.#read(isTyped ? { type, ...schema } : schema, place);
		this.#isExact = wasExact;
		return node;
	}

	#readParts(raw: JsonSchema, place: string): SchemaNode {
		const { $ref, allOf = [], type, ...others } = raw;
		const parts = (allOf as readonly JsonSchema[]).filter(hasRules);
		if (!hasRules(others)) {
			if (typeof $ref === 'string' && parts.length === 0) return this.#refer($ref);
			if ($ref === undefined && parts.length === 1 && (type === undefined || parts[0]?.$ref)) {
				return this.#read(Object.assign({}, ...(allOf as readonly JsonSchema[])), place);
			}
			if (this.#isOwn) return { allOf: parts.map((part) => this.#read(part, place)) };
		}
		const resolve = (reference: string) => resolveReference(reference, this.#root) as JsonSchema;
		const intersect = this.#intersect.bind(this);
		return this.#read(merged(raw, { resolve, intersect }), place);
	}

	#intersect(left: unknown, right: unknown): JsonSchema {
		const byRight = this.#intersections.get(left) ?? new Map<unknown, JsonSchema>();
		const both = byRight.get(right) ?? { allOf: [left, right] };
		this.#intersections.set(left, byRight.set(right, both));
		return both;
	}

	#readUnion(raw: JsonSchema, place: string): SchemaNode {
		const hasDiscriminator = ([...this.#open].at(-1) as JsonSchema).discriminator !== undefined;
		const keyword = raw.oneOf === undefined ? 'anyOf' : 'oneOf';
		const { [keyword]: given, ...shared } = raw;
		const branches = given as readonly JsonSchema[];
		if (branches.every((branch) => Object.keys(rulesOf(branch)).join() === 'required')) {
			const named = branches.flatMap(({ required }) => required).map((name) => [name, {}]);
			const properties = shared.properties && {
				...Object.fromEntries(named),
				...shared.properties,
			};
			const schemas = branches.map((branch) => this.#read(branch, place));
			const data = [1, keyword === 'oneOf' ? 1 : branches.length];
			const node = this.#readRules({ ...shared, ...(properties ? { properties } : {}) }, place);
			return withChecks(node, [{ keyword, test: 'matchCount', data, schemas }]);
		}
		const { type, ...rules } = shared;
		const whole = (branch: JsonSchema): JsonSchema =>
			hasRules(rules)
				? { allOf: [shared, branch] }
				: { ...(type !== undefined && { type }), ...branch };
		const anyOf = branches.map((branch) => this.#read(whole(branch), place));
		const isOneOf = keyword === 'oneOf' && !this.#isOwn && !hasDiscriminator;
		const isDistinct = new Set(anyOf.map((one) => JSON.stringify(one))).size === anyOf.length;
		return isOneOf && isDistinct && anyOf.length > 1 ? { anyOf, isOneOf } : unionOf(anyOf);
	}

	#readType(type: string, raw: JsonSchema, place: string): SchemaNode {
		const note = (reason: string): void => this.#notes.add(place, reason);
		if (!boundsOf.has(type)) {
			note(`The type '${type}' is unknown, so a response may have any value`);
			return { unchecked: `the type '${type}' is unknown` };
		}
		const node = { type, ...boundRules(type, raw) };
		if (type === 'object') return { ...node, ...this.#readFields(raw, place) };
		if (type === 'array') return { ...node, ...this.#readItems(raw, place) };
		if (type === 'integer' && raw.format === 'int64') note('Integers beyond 53 bits are rejected');
		if (type !== 'string') return node;
		if (!this.#isOwn) return { ...node, ...stringRules(raw, note) };
		const { format, pattern, contentEncoding, allOf } = raw;
		return { ...node, format, pattern, contentEncoding, ...(Array.isArray(allOf) && { allOf }) };
	}

	#readItems(raw: JsonSchema, place: string): SchemaNode {
		const { prefixItems, minItems, items = 'contains' in raw ? true : raw.unevaluatedItems } = raw;
		const read = (item: unknown): SchemaNode => this.#read(item, `${place}[]`);
		if (!Array.isArray(prefixItems)) return { items: read(items) };
		return {
			prefixItems: prefixItems.map(read),
			items: items !== false && read(items),
			...(minItems === undefined && !this.#isOwn && { minItems: 0 }),
		};
	}

	#readFields(raw: JsonSchema, place: string): SchemaNode {
		const given = (raw.properties ?? {}) as JsonSchema;
		const required = [raw.required].flat().filter((name) => typeof name === 'string');
		const isRecord = this.#isOwn
			? raw.properties === undefined
			: Object.keys(given).length + required.length === 0;
		const further =
			'patternProperties' in raw
				? true
				: (raw.additionalProperties ??
					(uncheckedRule(raw) === undefined ? raw.unevaluatedProperties : true) ??
					(isRecord || !listsAllFields(raw) || undefined));
		const rest = further !== undefined && {
			additionalProperties: further !== false && this.#read(further, `${place}.*`),
		};
		if (isRecord && further !== false) {
			const names = { type: 'string', ...(raw.propertyNames as JsonSchema) };
			return { ...rest, required, propertyNames: this.#read(names, place) };
		}
		const names = new Set([...Object.keys(given), ...required]);
		if (names.delete('__proto__'))
			this.#notes.add(
				`${place}.__proto__`,
				'Left out, because no value may have a field of this name',
			);
		return {
			properties: Object.fromEntries(
				[...names].map((name) => [
					name,
					this.#read(Object.hasOwn(given, name) ? given[name] : further, `${place}.${name}`),
				]),
			),
			required,
			...rest,
		};
	}

	#refer(reference: string): SchemaNode {
		const [, name] = /^#\/(?:components\/schemas|\$defs)\/([^/]+)$/.exec(reference) ?? [];
		const raw = resolveReference(reference, this.#root) as JsonSchema;
		if (name === undefined)
			return this.#define(raw, String(raw.title ?? reference.split('/').at(-1)), undefined);
		// An export puts the place of a schema before a name that is generated, or that another contract has taken.
		const id = this.#isOwn ? name.replace(/^.*\.(?:input|output|data)(?:\.|$)/, '') : name;
		return this.#define(raw, name, id === '' || id.includes('__schema') ? undefined : id);
	}

	#define(raw: unknown, name: string, id: string | undefined): SchemaNode {
		let key = this.#keys.get(raw);
		if (key === undefined) {
			key = this.#names.take(name.replaceAll(/[^\w.-]|^_|^$/g, '-'));
			this.#keys.set(raw, key);
			this.#pending.set(key, { raw, id: this.#isOwn ? id : id && key });
		}
		return referenceTo(key);
	}
}
