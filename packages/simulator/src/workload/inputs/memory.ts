import type { Operation } from 'flotilla/internal';
import { missingScope } from 'flotilla/internal';
import { textOf } from '../../recording/recording.ts';
import type { Exchange } from '../../scenario/call-monitor.ts';
import { type AliasNames, withAliases } from '../aliases.ts';
import { asObject, type Entity, isScalar, type Scalar } from '../entity.ts';
import type { StateChange } from '../state-changes.ts';
import { isCancelled } from '../word-lists.ts';
import { Ids } from './ids.ts';
import { deletes, ends, type Field, isKey, topicOf, wordsOf } from './names.ts';
import { type Source, Sources } from './sources.ts';

/** The history of an id, as far as it predicts whether an operation succeeds for it. */
export interface Stage {
	/** Equal for ids with a similar history. */
	readonly name: string;
	/** Above 0 and at most 1, before anything was learned. */
	readonly prospect: number;
}

export const UNKNOWN: Stage = { name: 'unknown', prospect: 0.3 };
export const FRESH: Stage = { name: 'fresh', prospect: 1 };
const REJECTED_PROSPECT = 0.15;
const ENDED_PROSPECT = 0.12;

const ENTITIES_MAX = 120;
/** The items of a list that are remembered. Few values make calls collide. */
const ITEMS_MAX = 3;
const SCANNED_ITEMS = 100;

/** The values that a workload has sent and received. */
export class Memory {
	readonly ids: Ids;
	readonly sources: Sources;
	/** Entities have their fields under these names. */
	readonly aliases: AliasNames;
	/** The oldest first. By content, so that reading a list again adds nothing. */
	readonly #entities = new Map<string, Entity>();
	/** By id: its last successful command, its last change of state, or both. */
	readonly #stages = new Map<string, Stage>();
	/** By id. Valid until a stage or a source changes. */
	readonly #stagesInContext = new Map<string, Stage>();
	/** By id: its last known state. */
	readonly #states = new Map<string, string>();
	/** By id: the operations that have rejected it since. */
	readonly #rejections = new Map<string, Set<string>>();
	/** The items of lists that were remembered, as JSON. */
	readonly #seenItems = new Set<string>();
	/** Their addresses. */
	readonly #commands: ReadonlySet<string>;

	constructor(operations: readonly Operation[], aliases: AliasNames = new Map()) {
		this.aliases = aliases;
		this.ids = new Ids(operations, aliases);
		this.#commands = new Set(
			operations.flatMap(({ kind, address }) => (kind === 'command' ? address : [])),
		);
		this.sources = new Sources(this.ids);
	}

	get entities(): readonly Entity[] {
		return [...this.#entities.values()];
	}

	stageOf(field: Field, value: Scalar, { address }: Operation): Stage {
		const id = this.ids.of(field, value);
		const stage = this.#stagesInContext.getOrInsertComputed(id, () =>
			this.#inContext(id, this.sources.of(field, value)),
		);
		const isRejected = this.#rejections.get(id)?.has(address);
		return isRejected ? { ...stage, prospect: stage.prospect * REJECTED_PROSPECT } : stage;
	}

	/** Adds the states of the ids that came with an id: an offer is of no use once its auction is over. */
	#inContext(id: string, source: Source | undefined): Stage {
		const stage = this.#stages.get(id) ?? (source ? FRESH : UNKNOWN);
		if (source === undefined || this.#states.has(id)) return stage;
		const around = [...this.ids.ofEntity(source.entity).values()].flatMap(
			(other) => this.#states.get(other) ?? [],
		);
		return {
			name: [stage.name, ...around].join(' in '),
			prospect: around.some(isCancelled) ? ENDED_PROSPECT : stage.prospect,
		};
	}

	/** Takes the input of a call that has failed with a declared error. */
	failed(operation: Operation, input: unknown): void {
		for (const id of this.ids.ofInput(operation, input))
			this.#rejections.getOrInsertComputed(id, () => new Set()).add(operation.address);
	}

	/** Takes a change that no response has shown. */
	changed({ field, id: value, state }: StateChange): void {
		const id = this.ids.of(field, value);
		if (this.#states.get(id) === state) return;
		this.#states.set(id, state);
		this.#enter(id, state, isCancelled(state));
	}

	/** The subject who first used one of the values of an input, with the scope of its operation. */
	ownerOf(operation: Operation, input: unknown): string | undefined {
		const ids = this.ids.ofInput(operation, input);
		const isOwn = (entity: Entity): boolean =>
			missingScope(operation.auth ?? '', entity.principal?.scopes ?? []) === undefined &&
			[...this.ids.ofEntity(entity)].some(([name, id]) => isKey(name) && ids.includes(id));
		return this.entities.find(isOwn)?.principal?.subject;
	}

	/** Returns the entity of the call itself: its input together with its output. For a query, a new item of its list instead. */
	add({ operation, principal, ...exchange }: Exchange): Entity {
		const [input, output] = [exchange.input, exchange.output].map((one) =>
			withAliases(one, this.aliases),
		);
		const common = { origin: operation.address, topic: topicOf(operation), principal };
		if (operation.kind === 'command') this.#succeeded(operation, input);
		// A query may succeed for an id that names nothing.
		const parts = operation.kind === 'command' ? [input, output] : [output];
		const known = new Set(this.#entities.keys());
		const own = this.#addObject(
			deletes(operation) ? {} : Object.assign({}, ...parts.map(asObject)),
			common,
		);
		const added = [...this.#entities].filter(([key]) => !known.has(key)).map(([, one]) => one);
		this.sources.add(operation, [own, ...added]);
		this.#stagesInContext.clear();
		if (operation.kind === 'command') return own;
		return added.findLast(({ fields }) => fields.keys().some(isKey)) ?? own;
	}

	/** Takes rows that no call has shown, and returns their entities. */
	addStored(rows: readonly Entity[]): readonly Entity[] {
		const added = rows.map(({ fields, ...common }) =>
			this.#addObject(Object.fromEntries(fields), common),
		);
		this.sources.add(undefined, added);
		return added;
	}

	#succeeded(operation: Operation, input: unknown): void {
		const ids = this.ids.ofInput(operation, input);
		const only = ids.length === 1 ? ids[0] : undefined;
		for (const id of ids) this.#enter(id, operation.address, ends(operation) && id === only);
		if (!deletes(operation) || only === undefined) return;
		for (const [key, entity] of this.#entities) {
			if ([...this.ids.ofEntity(entity).values()].includes(only)) this.#entities.delete(key);
		}
	}

	#addObject(object: object, common: Omit<Entity, 'fields'>): Entity {
		const fields = new Map<string, Scalar>();
		for (const [name, value] of Object.entries(object)) {
			if (isScalar(value)) fields.set(name, value);
			else if (typeof value === 'object' && value !== null) this.#addInner(name, value, common);
		}
		const entity = this.ids.narrowed({ ...common, fields });
		const key = JSON.stringify([common.origin, [...fields]]);
		this.#noteState(entity);
		if (fields.size > 0) this.#entities.set(key, entity);
		if (this.#entities.size > ENTITIES_MAX) this.#forgetOne();
		return entity;
	}

	/** Two commands may lead to one state, and a bug may follow only the rarer one. So a stage names both the command and the state. */
	#noteState({ origin, fields, topic }: Entity): void {
		const [value, state] = [fields.get('id'), fields.get('status') ?? fields.get('state')];
		if (value === undefined || typeof state !== 'string') return;
		const id = this.ids.of({ name: 'id', topic }, value);
		if (this.#states.get(id) === state) return;
		this.#states.set(id, state);
		const name = this.#commands.has(origin) ? `${origin} ${state}` : state;
		this.#enter(id, name, isCancelled(state));
	}

	#enter(id: string, name: string, hasEnded: boolean): void {
		this.#stagesInContext.clear();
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
