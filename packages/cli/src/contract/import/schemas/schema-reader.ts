import { UsageError } from '@flotilla/server/cli';
import { type JsonSchema, resolveReference } from 'flotilla/gateway';
import { Names } from '../names.ts';
import type { Notes } from '../notes.ts';
import {
	boundsOf,
	hasRules,
	impliedType,
	listsAllFields,
	rulesOf,
	uncheckedKeywords,
} from './keywords.ts';
import { merged } from './merge.ts';
import { boundRules, checkConstants, stringRules } from './scalar-rules.ts';
import { alternativesOf, referenceTo, type SchemaNode, unionOf } from './schema-node.ts';

/** YAML aliases and `allOf` can make a small file expand without end. */
const SCHEMAS_MAX = 1_000_000;
const DEPTH_MAX = 200;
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
	#count = 0;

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
		for (const keyword of uncheckedKeywords) {
			if (keyword in raw && (raw[keyword] !== false || keyword !== 'uniqueItems'))
				this.#notes.add(place, `The rule \`${keyword}\` is not checked`);
		}
		const values = 'const' in raw ? [raw.const] : raw.enum;
		if (Array.isArray(values)) {
			if (values.every((value) => typeof value !== 'object' || value === null))
				return { enum: [...new Set(values)] };
			this.#notes.add(place, 'Constant objects and lists are not checked');
		}
		const types = [raw.type ?? impliedType(raw) ?? []].flat().map(String);
		return types.length === 0 ? {} : unionOf(types.map((type) => this.#readType(type, raw, place)));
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
		const note = (reason: string): void => this.#notes.add(place, reason);
		const intersect = this.#intersect.bind(this);
		return this.#read(merged(raw, { resolve, note, intersect }), place);
	}

	#intersect(left: unknown, right: unknown): JsonSchema {
		const byRight = this.#intersections.get(left) ?? new Map<unknown, JsonSchema>();
		const both = byRight.get(right) ?? { allOf: [left, right] };
		this.#intersections.set(left, byRight.set(right, both));
		return both;
	}

	#readUnion(raw: JsonSchema, place: string): SchemaNode {
		const keyword = raw.oneOf === undefined ? 'anyOf' : 'oneOf';
		const { [keyword]: given, ...shared } = raw;
		const branches = given as readonly JsonSchema[];
		if (branches.every((branch) => Object.keys(rulesOf(branch)).join() === 'required')) {
			this.#notes.add(place, 'The rule that one of several fields is required is not checked');
			return this.#readRules(shared, place);
		}
		const { type, ...rules } = shared;
		const whole = (branch: JsonSchema): JsonSchema =>
			hasRules(rules)
				? { allOf: [shared, branch] }
				: { ...(type !== undefined && { type }), ...branch };
		return unionOf(branches.map((branch) => this.#read(whole(branch), place)));
	}

	#readType(type: string, raw: JsonSchema, place: string): SchemaNode {
		const note = (reason: string): void => this.#notes.add(place, reason);
		if (!boundsOf.has(type)) {
			note(`The type '${type}' is unknown, so any value is allowed`);
			return {};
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
		const { items, prefixItems, minItems, maxItems } = raw;
		const read = (item: unknown): SchemaNode => this.#read(item, `${place}[]`);
		if (!Array.isArray(prefixItems)) return { items: read(items) };
		const { length } = prefixItems;
		if (Number(minItems) > length || (Number.isFinite(maxItems) && maxItems !== length))
			this.#notes.add(place, 'The bounds on the length of a tuple are not checked');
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
				: (raw.additionalProperties ?? (isRecord || !listsAllFields(raw) || undefined));
		const rest = further !== undefined && {
			additionalProperties: further !== false && this.#read(further, `${place}.*`),
		};
		if (isRecord && further !== false) {
			const names = { type: 'string', ...(raw.propertyNames as JsonSchema) };
			return { ...rest, required, propertyNames: this.#read(names, place) };
		}
		if ('propertyNames' in raw) this.#notes.add(place, 'The rule `propertyNames` is not checked');
		const names = new Set([...Object.keys(given), ...required]);
		for (const name of names) {
			// A validator would find the inherited member where the field is absent.
			if (!(name in Object.prototype) || (name !== '__proto__' && required.includes(name)))
				continue;
			names.delete(name);
			this.#notes.add(
				`${place}.${name}`,
				'Left out, because every object has a member of this name',
			);
		}
		return {
			properties: Object.fromEntries(
				[...names].map((name) => [name, this.#read(given[name], `${place}.${name}`)]),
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
