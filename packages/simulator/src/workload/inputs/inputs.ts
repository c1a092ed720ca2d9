import { type Operation, resolveReference } from 'flotilla/internal';
import type { AliasNames } from '../aliases.ts';
import type { Choices, Weighted } from '../choices.ts';
import type { Entity, Scalar } from '../entity.ts';
import { isStateColumn } from '../word-lists.ts';
import { generatedFile } from './files.ts';
import { fits, Literals, type Schema } from './literals.ts';
import type { Stage } from './memory.ts';
import {
	affinityOf,
	type Field,
	isKey,
	type Match,
	namesPerson,
	supplies,
	thingOf,
	topicOf,
	wordsOf,
} from './names.ts';

/** The material for one input. */
export interface Material {
	readonly entities: readonly Entity[];
	readonly aliases: AliasNames;
	/** The entity that the call is about. By default the first one from which a value is taken. */
	readonly anchor: Entity | undefined;
	/** The subjects of the principals, which inputs may name. */
	readonly subjects: readonly string[];
	readonly stageOf: (field: Field, value: Scalar) => Stage;
	/** See `Lookups`. */
	readonly wouldFind: (field: Field, value: Scalar) => boolean;
	/** See `UniqueFields`. */
	readonly isUnique: (field: Field) => boolean;
	/** Whether to leave out all optional fields. */
	readonly isMinimal: boolean;
}

export interface Generated {
	readonly input: unknown;
	readonly anchor: Entity | undefined;
}

/** One input in the making. */
interface Draft extends Omit<Material, 'anchor'> {
	readonly operation: Operation;
	anchor: Entity | undefined;
	/** Fields such as `from` and `to` should rarely be equal. */
	readonly used: Set<Scalar>;
	/** The rest of `SIZE_MAX`. */
	room: number;
}

/** A remembered value that fits a field. */
interface Candidate {
	readonly entity: Entity;
	readonly origin: string;
	readonly value: Scalar;
	readonly affinity: number;
}

const SIZES = [
	['supply', 5],
	['small', 1],
] as const;
/** The share of the calls in which a field gets a new string, if it takes each only once. */
const UNIQUE_SHARE = 0.8;
const DEPTH_MAX = 6;
/** In characters. An input is cut short there, and the hint then says that it is invalid. */
const SIZE_MAX = 1_000_000;
/** Each value counts this much in addition to its characters. */
const VALUE_SIZE = 100;
/** The least affinity of two names that mean the same. */
const LIKELY = 5;
/** The affinity of equal names. */
const SAME = 10;
/** The affinity of a value that is in the column in which a handler looks up a field. */
const LOOKED_UP = 8;
/** The name of a field that should differ from what is known. */
const CHANGED = /^(?:new|to|target|destination)[A-Z_]/;
const CONFIRMATION = /^(?:confirm(?:ation)?|repeat)(?:_|(?![a-z]))|(?:_c|C)onfirm(?:ation)?$/;

/** Returns the string of the sibling that a field repeats, as `confirmPassword` does `password`, if its schema allows that. */
function repeatedBy(
	name: string,
	schema: Schema | undefined,
	siblings: ReadonlyMap<string, unknown>,
): string | undefined {
	if (!CONFIRMATION.test(name) || schema?.type !== 'string' || 'const' in schema || schema.enum)
		return undefined;
	const rest = name.replace(CONFIRMATION, '').toLowerCase();
	const isOriginal = (other: string): boolean =>
		other !== name && (rest === '' ? /password$/i.test(other) : other.toLowerCase() === rest);
	const value = siblings.get([...siblings.keys()].findLast(isOriginal) ?? '');
	return typeof value === 'string' && fits(value, schema, 'string') ? value : undefined;
}

/** Makes inputs from JSON Schemas, out of values of earlier calls and few new ones. */
export class Inputs {
	readonly #choices: Choices;
	readonly #literals: Literals;
	/** The weight of large numbers, against 10 for small ones. */
	readonly #largeWeight: number;
	readonly #focused: string | undefined;

	/** @param focused The address of an operation that also gets the largest numbers that its schema allows. */
	constructor(choices: Choices, largeWeight: number, focused?: string) {
		this.#choices = choices;
		this.#literals = new Literals(choices);
		this.#largeWeight = largeWeight;
		this.#focused = focused;
	}

	/** The result may still fail a refinement of the schema. */
	generate(operation: Operation, material: Material): Generated {
		if (operation.input === undefined) return { input: undefined, anchor: material.anchor };
		const draft: Draft = { ...material, operation, used: new Set(), room: SIZE_MAX };
		const field = { name: '', topic: topicOf(operation) };
		const input = this.#value(operation.input.json as Schema, field, draft, 0);
		return { input, anchor: draft.anchor };
	}

	#value(given: Schema | boolean | undefined, field: Field, draft: Draft, depth: number): unknown {
		// This deep, the schema has no end.
		draft.room -= depth > 3 * DEPTH_MAX ? SIZE_MAX : VALUE_SIZE;
		if (draft.room < 0) return null;
		const choices = this.#choices;
		const schema = resolved(typeof given === 'object' ? given : {}, draft.operation);
		const { anyOf = schema.oneOf, allOf, examples = [], type = 'string' } = schema;
		if (schema['x-file'] !== undefined) return generatedFile(schema['x-file'], choices);
		if ('const' in schema) return schema.const;
		if (schema.enum !== undefined) return this.#member(schema.enum, field, draft);
		if (examples.length > 0 && choices.chance(0.7)) return choices.pick(examples);
		if (anyOf !== undefined) {
			const ends = depth < DEPTH_MAX ? [] : anyOf.filter((one) => !hasReference(one));
			return this.#value(choices.pick(ends.length > 0 ? ends : anyOf), field, draft, depth + 1);
		}
		if (allOf !== undefined && schema.type === undefined) {
			if (allOf.every(({ type }) => type !== undefined && type !== 'object'))
				return this.#value(Object.assign({ allOf }, ...allOf), field, draft, depth + 1);
			return Object.assign({}, ...allOf.map((one) => this.#value(one, field, draft, depth + 1)));
		}
		const chosen = typeof type === 'string' ? type : choices.pick(type);
		if (chosen === 'null') return null;
		if (chosen === 'boolean') return choices.chance(0.5);
		if (chosen === 'object') return this.#object(schema, field, draft, depth);
		if (chosen === 'array') return this.#array(schema, field, draft, depth);
		const value = this.#scalar(schema, chosen, field, draft);
		draft.used.add(value);
		draft.room -= String(value).length;
		return value;
	}

	#object(schema: Schema, outer: Field, draft: Draft, depth: number): object {
		const { properties = {}, required = [], additionalProperties: rest, propertyNames } = schema;
		const topic = [...wordsOf(outer.name), ...outer.topic];
		const aliasOf = (name: string): string => draft.aliases.get(name) ?? name;
		const isGiven = (name: string): boolean =>
			required.includes(name) ||
			(depth < DEPTH_MAX && !draft.isMinimal && this.#hasOptional(aliasOf(name), draft));
		const names = [...new Set([...Object.keys(properties), ...required])].filter(isGiven);
		if (names.length === 0 && propertyNames !== undefined && depth < DEPTH_MAX) {
			names.push(String(this.#value(propertyNames, outer, draft, depth + 1)));
		}
		// The other fields choose the anchor, which an enum may then follow.
		const isEnum = (name: string): number => Number(properties[name]?.enum !== undefined);
		const values = new Map(
			names
				.toSorted((left, right) => isEnum(left) - isEnum(right))
				.map((name) => [
					name,
					this.#value(properties[name] ?? rest, { name: aliasOf(name), topic }, draft, depth + 1),
				]),
		);
		return Object.fromEntries(
			names.map((name) => [name, repeatedBy(name, properties[name], values) ?? values.get(name)]),
		);
	}

	/** Calls succeed more often without an optional id, such as that of a coupon. But a call about that coupon should use it. */
	#hasOptional(name: string, { operation, anchor, aliases }: Draft): boolean {
		const matches =
			anchor !== undefined && isKey(name) ? matchesOf(operation, anchor, aliases) : [];
		if (matches.some(({ field }) => field.name === name)) return this.#choices.chance(0.75);
		const options = [
			['yes', 1],
			['no', 1],
		] as const;
		return this.#choices.learned(`${operation.address} has ${name}`, options) === 'yes';
	}

	/** An enum may be part of a key, or have to match, like the site of some stock or the currency of an account. */
	#member(members: readonly unknown[], field: Field, { anchor, operation, used }: Draft): unknown {
		const [, known] =
			anchor?.fields
				.entries()
				.find(([name, value]) => thingOf({ name }) === thingOf(field) && members.includes(value)) ??
			[];
		if (
			known === undefined ||
			used.has(known) ||
			isStateColumn(field.name) ||
			CHANGED.test(field.name)
		)
			return this.#choices.pick(members);
		const source = this.#choices.learned(`${operation.address} ${field.name}`, [
			['anchor', 1.5],
			['any', 1],
		]);
		if (source === 'any') return this.#choices.pick(members);
		used.add(known);
		return known;
	}

	#array(schema: Schema, field: Field, draft: Draft, depth: number): readonly unknown[] {
		const { prefixItems, items, minItems = 0, maxItems = Infinity } = schema;
		const wanted = depth < DEPTH_MAX ? this.#choices.pick([0, 1, 1, 1, 2, 2, 3]) : 0;
		const length = prefixItems?.length ?? Math.min(maxItems, Math.max(minItems, wanted));
		return Array.from({ length }, (_, index) =>
			this.#value(prefixItems?.[index] ?? items, field, draft, depth + 1),
		);
	}

	#scalar(schema: Schema, type: string, field: Field, draft: Draft): Scalar {
		const choices = this.#choices;
		const question = `${draft.operation.address} ${field.name}`;
		const isString = type === 'string';
		if (isString && draft.isUnique(field) && choices.chance(UNIQUE_SHARE))
			return this.#literals.string(field, schema, true);
		const isReference = isString || isKey(field.name) || /version|revision/i.test(field.name);
		const mayRepeat = !isReference || choices.chance(0.1);
		const candidates = candidatesFor(schema, type, field, draft).filter(
			({ value }) => mayRepeat || !draft.used.has(value),
		);
		const ofAnchor = best(candidates.filter(({ entity }) => entity === draft.anchor));
		const subjects = draft.subjects.filter((subject) => fits(subject, schema, type));
		const likely = candidates.filter(({ affinity }) => affinity >= LIKELY);
		const guesses = candidates.filter(({ affinity }) => affinity < LIKELY);
		const trust = isReference ? 1 : 0.15;
		// A parameter of a path usually names something that exists.
		const { method, path = '' } = draft.operation.http ?? {};
		const newWeight = method !== 'PUT' && path.includes(`{${field.name}}`) ? 0.4 : 1.5;
		const source = choices.learned(question, [
			['anchor', trust * anchorWeightOf(ofAnchor, field, draft)],
			['likely', trust * 1.5 * (best(likely)?.affinity ?? 0)],
			['guess', trust * (best(guesses)?.affinity ?? 0)],
			['subject', subjectWeightOf(field, subjects, draft)],
			['few', isString ? newWeight : 10 * (isReference ? 0.1 : 1)],
			['rare', isString ? newWeight : isReference ? 0 : this.#largeWeight],
		]);
		if (source === 'anchor') return (ofAnchor as Candidate).value;
		if (source === 'likely')
			return this.#known(
				question,
				isReference ? this.#atOneStage(field, likely, draft) : likely,
				draft,
			);
		if (source === 'guess') return this.#known(question, guesses, draft);
		if (source === 'subject') return choices.pick(subjects);
		if (isString) return this.#literals.string(field, schema, source === 'rare');
		if (source === 'rare') {
			const isFocused = draft.operation.address === this.#focused;
			return this.#literals.number(field, schema, isFocused ? 'extreme' : 'large');
		}
		// A refinement or the handler may have a maximum that the schema does not show.
		const size = supplies(draft.operation) ? choices.learned(`${question} size`, SIZES) : 'small';
		return this.#literals.number(field, schema, size);
	}

	/** Chooses among the histories of ids, such as an order that was paid and not yet shipped, however many ids have each. */
	#atOneStage(
		field: Field,
		candidates: readonly Candidate[],
		{ stageOf }: Draft,
	): readonly Candidate[] {
		const stages = candidates.map(({ value }) => stageOf(field, value));
		const weights = new Map(stages.map(({ name, prospect }) => [name, prospect]));
		const chosen = this.#choices.weighted([...weights]);
		return candidates.filter((_, index) => stages[index]?.name === chosen);
	}

	#known(question: string, candidates: readonly Candidate[], draft: Draft): Scalar {
		const byOrigin = Map.groupBy(candidates, ({ origin }) => origin);
		// That the operation itself has accepted a value says less than that another one knows it.
		const origins = [...byOrigin].map(
			([origin, [one]]): Weighted<string> => [
				origin,
				(one?.affinity ?? 0) ** 2 * (one?.entity.origin === draft.operation.address ? 0.2 : 1),
			],
		);
		const origin = this.#choices.learned(`${question} from`, origins);
		const { entity, value } = this.#choices.recent(byOrigin.get(origin) ?? []);
		if (typeof value === 'string' || isKey(origin)) draft.anchor ??= entity;
		return value;
	}
}

/** Returns the fields that an operation has for the keys of an entity. None if it cannot be about that entity. */
export function matchesOf(
	operation: Operation,
	entity: Entity,
	aliases: AliasNames,
): readonly Match[] {
	if (operation.input === undefined) return [];
	const { properties = {} } = resolved(operation.input.json as Schema, operation);
	const topic = topicOf(operation);
	return Object.keys(properties).flatMap((name) => {
		const field = { name: aliases.get(name) ?? name, topic };
		const affinities = [...entity.fields]
			.filter(([known, value]) => typeof value === 'string' || isKey(known))
			.map(([known, value]) => ({
				value,
				affinity: affinityOf(field, { name: known, topic: entity.topic }),
			}));
		const found = best(affinities);
		return found === undefined || found.affinity < LIKELY ? [] : { field, value: found.value };
	});
}

function anchorWeightOf(
	candidate: Candidate | undefined,
	{ name }: Field,
	{ aliases, used }: Draft,
): number {
	if (candidate === undefined || candidate.affinity < LIKELY) return 0;
	// A further id with its own role, such as the reviewer of a claim, is rarely the one that the claim already has.
	const hasOwnRole =
		candidate.affinity < SAME && used.size > 0 && aliases.values().some((alias) => alias === name);
	return hasOwnRole ? 1 : 40;
}

function subjectWeightOf(field: Field, subjects: readonly string[], { wouldFind }: Draft): number {
	if (subjects.length === 0) return 0;
	const isPerson = namesPerson(field.name) || subjects.some((one) => wouldFind(field, one));
	return isPerson ? 6 : 0.1 * Number(isKey(field.name));
}

/** The remembered values for a field: by their names, and those that only its lookups suggest. */
function candidatesFor(schema: Schema, type: string, field: Field, draft: Draft): Candidate[] {
	const fitting = fittingValuesFor(schema, type, field, draft);
	const named = new Set(fitting.flatMap(({ value, affinity }) => (affinity < LIKELY ? [] : value)));
	const isOnlyLookedUp = ({ value }: Candidate): boolean =>
		!named.has(value) && draft.wouldFind(field, value);
	return fitting
		.map((one) => (isOnlyLookedUp(one) ? { ...one, affinity: LOOKED_UP } : one))
		.filter(({ affinity }) => affinity > 0);
}

function fittingValuesFor(schema: Schema, type: string, field: Field, draft: Draft): Candidate[] {
	const { entities, anchor } = draft;
	const candidates: Candidate[] = [];
	for (const entity of anchor === undefined || entities.includes(anchor)
		? entities
		: [...entities, anchor]) {
		for (const [name, value] of entity.fields) {
			if (!fits(value, schema, type)) continue;
			// The `id` beside an `orderId` is that of something else.
			if (name === 'id' && (entity.fields.get(field.name) ?? value) !== value) continue;
			const affinity = affinityOf(field, { name, topic: entity.topic });
			candidates.push({ entity, origin: `${entity.origin} ${name}`, value, affinity });
		}
	}
	return candidates;
}

function best<T extends { readonly affinity: number }>(candidates: readonly T[]): T | undefined {
	return candidates.toSorted((left, right) => right.affinity - left.affinity)[0];
}

/** A schema can only be recursive through a reference. */
function hasReference(schema: Schema): boolean {
	return JSON.stringify(schema).includes('"$ref"');
}

function resolved(schema: Schema, operation: Operation): Schema {
	if (schema.$ref === undefined) return schema;
	return resolved(resolveReference(schema.$ref, operation.input?.json ?? {}) as Schema, operation);
}
