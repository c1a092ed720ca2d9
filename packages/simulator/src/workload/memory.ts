import type { Principal } from 'flotilla';
import type { Operation } from 'flotilla/gateway';
import { getOrAdd } from '../kernel/collections.ts';
import { identifiersIn } from '../recording/identifiers.ts';
import { textOf } from '../recording/recording.ts';
import { isCancelled } from '../recording/values.ts';
import type { Exchange } from '../scenario/call-monitor.ts';
import { deletes, ends, isKey, topicOf, wordsOf } from './names.ts';
import type { StateChange } from './state-changes.ts';

export type Scalar = string | number;

/** The fields of one object in an earlier call or its response. They belong together, such as an id and its version. */
export interface Entity {
	/** Its operation and its path there. */
	readonly origin: string;
	readonly topic: readonly string[];
	readonly fields: ReadonlyMap<string, Scalar>;
	/** The caller; `undefined` for an anonymous one. */
	readonly principal: Principal | undefined;
}

/** The history of an id, as far as it predicts whether an operation succeeds for it. */
export interface Stage {
	/** Equal for ids with a similar history. */
	readonly name: string;
	/** Above 0 and at most 1, before anything was learned. */
	readonly prospect: number;
}

export const FRESH: Stage = { name: 'fresh', prospect: 1 };
const REJECTED: Stage = { name: 'rejected', prospect: 0.15 };
const ENDED_PROSPECT = 0.12;

const ENTITIES_MAX = 120;
/** The items of a list that are remembered. Few values make calls collide. */
const ITEMS_MAX = 3;
const SCANNED_ITEMS = 100;

/** The values that a workload has sent and received. */
export class Memory {
	/** The oldest first. By content, so that reading a list again adds nothing. */
	readonly #entities = new Map<string, Entity>();
	/** By id: its last successful command, or its last known state. */
	readonly #stages = new Map<string, Stage>();
	/** By id: the operations that have rejected it since. */
	readonly #rejections = new Map<string, Set<string>>();
	/** The items of lists that were remembered, as JSON. */
	readonly #seenItems = new Set<string>();

	get entities(): readonly Entity[] {
		return [...this.#entities.values()];
	}

	stageOf(value: Scalar, { address }: Operation): Stage {
		const id = String(value);
		return this.#rejections.get(id)?.has(address) ? REJECTED : (this.#stages.get(id) ?? FRESH);
	}

	/** Takes the input of a call that has failed with a declared error. */
	failed({ address }: Operation, input: unknown): void {
		for (const id of identifiersIn(input))
			getOrAdd(this.#rejections, id, () => new Set()).add(address);
	}

	/** Takes a change that no response has shown. Returns the entity of its row, if a caller knows that. */
	changed({ id, state }: StateChange): Entity | undefined {
		this.#enter(id, state, isCancelled(state));
		for (const entity of this.#entities.values()) {
			const fields = new Map(
				[...entity.fields].filter(([name, value]) => isKey(name) && String(value) === id),
			);
			if (fields.size > 0) return { ...entity, fields };
		}
		return undefined;
	}

	/** The subject who first used one of the values of an input, with a scope. */
	ownerOf(input: unknown, scope: string | undefined): string | undefined {
		const values: readonly Scalar[] = identifiersIn(input);
		const isOwn = ({ principal, fields }: Entity): boolean =>
			principal?.scopes.includes(scope ?? '') === true &&
			[...fields].some(([name, value]) => isKey(name) && values.includes(value));
		return this.entities.find(isOwn)?.principal?.subject;
	}

	/** Returns the entity of the call itself: its input together with its output. For a query, a new item of its list instead. */
	add({ operation, principal, input, output }: Exchange): Entity {
		const common = { origin: operation.address, topic: topicOf(operation), principal };
		if (operation.kind === 'command') this.#succeeded(operation, input);
		// A query may succeed for an id that names nothing.
		const parts = operation.kind === 'command' ? [input, output] : [output];
		const known = new Set(this.#entities.keys());
		const own = this.#addObject(
			deletes(operation) ? {} : Object.assign({}, ...parts.map(asObject)),
			common,
		);
		if (operation.kind === 'command') return own;
		const [, item = own] =
			[...this.#entities].findLast(
				([key, { fields }]) => !known.has(key) && fields.keys().some(isKey),
			) ?? [];
		return item;
	}

	#succeeded(operation: Operation, input: unknown): void {
		const values = identifiersIn(input);
		for (const id of values)
			this.#enter(id, operation.address, ends(operation) && values.length === 1);
		if (!deletes(operation) || values.length !== 1) return;
		for (const [key, { fields }] of this.#entities) {
			if (fields.values().some((value) => value === values[0])) this.#entities.delete(key);
		}
	}

	#addObject(object: object, common: Omit<Entity, 'fields'>): Entity {
		const fields = new Map<string, Scalar>();
		for (const [name, value] of Object.entries(object)) {
			if (isScalar(value)) fields.set(name, value);
			else if (typeof value === 'object' && value !== null) this.#addInner(name, value, common);
		}
		const entity = { ...common, fields };
		const key = JSON.stringify([common.origin, [...fields]]);
		if (!this.#entities.has(key)) this.#noteState(fields);
		if (fields.size > 0) this.#entities.set(key, entity);
		if (this.#entities.size > ENTITIES_MAX) this.#forgetOne();
		return entity;
	}

	/** A state says more than the command that has led to it. */
	#noteState(fields: Entity['fields']): void {
		const [id, state] = [fields.get('id'), fields.get('status') ?? fields.get('state')];
		if (id === undefined || typeof state !== 'string') return;
		this.#enter(String(id), state, isCancelled(state));
	}

	#enter(id: string, name: string, hasEnded: boolean): void {
		this.#rejections.delete(id);
		this.#stages.set(id, { name, prospect: hasEnded ? ENDED_PROSPECT : 1 });
	}

	#addInner(
		name: string,
		value: object,
		{ origin, topic, principal }: Omit<Entity, 'fields'>,
	): void {
		const own = /^(?:items|data|results|value)$/.test(name) ? [] : wordsOf(name);
		const common = { origin: `${origin}/${name}`, topic: [...own, ...topic], principal };
		for (const item of Array.isArray(value) ? this.#someOf(value) : [value]) {
			this.#addObject(isScalar(item) ? { [name]: item } : asObject(item), common);
		}
	}

	/** Prefers items that no list has had before: rows that a subscriber creates appear nowhere else. */
	#someOf(items: readonly unknown[]): readonly unknown[] {
		const all = items.slice(0, SCANNED_ITEMS).map((item) => ({ item, text: textOf(item) }));
		const fresh = all.filter(({ text }) => !this.#seenItems.has(text));
		for (const { text } of fresh) this.#seenItems.add(text);
		return (fresh.length > 0 ? fresh : all).slice(0, ITEMS_MAX).map(({ item }) => item);
	}

	/** Forgets the oldest entity of the origin that has the most. */
	#forgetOne(): void {
		const byOrigin = [...Map.groupBy(this.#entities, ([, { origin }]) => origin).values()];
		const [[key] = ['']] = byOrigin.reduce((left, right) =>
			right.length > left.length ? right : left,
		);
		this.#entities.delete(key);
	}
}

function isScalar(value: unknown): value is Scalar {
	return typeof value === 'string' || typeof value === 'number';
}

function asObject(value: unknown): object {
	if (value === undefined || value === null) return {};
	return typeof value === 'object' && !Array.isArray(value) ? value : { value };
}
