import type { Operation } from 'flotilla/internal';
import { memoized } from '../../kernel/collections.ts';
import { identifiersIn } from '../../story/word-lists.ts';
import type { AliasNames } from '../aliases.ts';
import { asObject, type Entity, isScalar, type Scalar } from '../entity.ts';
import type { Schema } from './literals.ts';
import { type Field, isKey, type Match, thingOf, topicOf } from './names.ts';

/** Distinguishes ids by their kind. Each table counts from 1, so the order 7 has nothing to do with the invoice 7. */
export class Ids {
	/** `order`, if some operation takes an `orderId`. */
	readonly #kinds: ReadonlySet<string | undefined>;
	readonly #aliases: AliasNames;

	constructor(operations: readonly Operation[], aliases: AliasNames) {
		const names = operations
			.flatMap(({ input }) => Object.keys((input?.json as Schema | undefined)?.properties ?? {}))
			.map((name) => aliases.get(name) ?? name);
		this.#aliases = aliases;
		this.#kinds = new Set(names.filter(isKey).map((name) => thingOf({ name })));
	}

	/** A string that is equal for all fields that name the same thing. */
	of(field: Field, value: Scalar): string {
		if (typeof value === 'string') return value;
		return `${thingOf(field) ?? field.topic.find((word) => this.#kinds.has(word))} ${value}`;
	}

	/** The ids at the top level of an input. Their fields have their aliases. */
	keysOf(operation: Operation, input: unknown): readonly Match[] {
		return Object.entries(asObject(input)).flatMap(([given, value]) => {
			const field = { name: this.#aliases.get(given) ?? given, topic: topicOf(operation) };
			return isKey(field.name) && isScalar(value) ? { field, value } : [];
		});
	}

	/** By the name of their field. */
	readonly ofEntity: (entity: Entity) => ReadonlyMap<string, string> = memoized(
		({ fields, topic }) => {
			const named = [...fields].filter(([name, value]) => typeof value === 'string' || isKey(name));
			return new Map(named.map(([name, value]) => [name, this.of({ name, topic }, value)]));
		},
	);

	ofInput(operation: Operation, input: unknown, name = ''): readonly string[] {
		if (typeof input === 'number')
			return isKey(name) ? [this.of({ name, topic: topicOf(operation) }, input)] : [];
		if (typeof input !== 'object' || input === null) return identifiersIn(input);
		return Object.entries(input).flatMap(([key, value]) =>
			this.ofInput(operation, value, Array.isArray(input) ? name : (this.#aliases.get(key) ?? key)),
		);
	}

	/** Leaves an entity with a numeric `id` only the topic of that id, so that no other field takes it. */
	narrowed(entity: Entity): Entity {
		const id = entity.fields.get('id');
		if (typeof id !== 'number') return entity;
		const others = [...entity.fields]
			.filter(([name, value]) => isKey(name) && value !== id)
			.map(([name]) => thingOf({ name }));
		const kind = entity.topic.find((word) => this.#kinds.has(word) && !others.includes(word));
		const topic =
			kind === undefined ? entity.topic.filter((word) => !others.includes(word)) : [kind];
		return { ...entity, topic };
	}
}
