import type { Principal } from 'flotilla';
import type { Operation } from 'flotilla/gateway';
import { getOrAdd } from '../kernel/collections.ts';
import { identifiersIn } from '../recording/identifiers.ts';
import type { Exchange } from '../scenario/call-monitor.ts';
import { deletes, isKey, topicOf, wordsOf } from './names.ts';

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

const FAILURES_MAX = 3;
const ENTITIES_MAX = 120;
/** The items of a list that are remembered. Few values make calls collide. */
const ITEMS_MAX = 3;

/** The values that a workload has sent and received. */
export class Memory {
	/** The oldest first. By content, so that reading a list again adds nothing. */
	readonly #entities = new Map<string, Entity>();

	/** By value, and then by operation. */
	readonly #failures = new Map<Scalar, Map<string, number>>();

	get entities(): readonly Entity[] {
		return [...this.#entities.values()];
	}

	/** Whether an operation has kept failing for a value, and nothing has succeeded with that since. */
	isExhausted(value: Scalar, address: string): boolean {
		return (this.#failures.get(value)?.get(address) ?? 0) >= FAILURES_MAX;
	}

	/** Takes the input of a call that has failed with a declared error. */
	failed({ address }: Operation, input: unknown): void {
		for (const value of identifiersIn(input)) {
			const counts = getOrAdd(this.#failures, value, () => new Map());
			counts.set(address, (counts.get(address) ?? 0) + 1);
		}
	}

	/** The subject who first used one of the values of an input, with a scope. */
	ownerOf(input: unknown, scope: string | undefined): string | undefined {
		const values: readonly Scalar[] = identifiersIn(input);
		const isOwn = ({ principal, fields }: Entity): boolean =>
			principal?.scopes.includes(scope ?? '') === true &&
			[...fields].some(([name, value]) => isKey(name) && values.includes(value));
		return this.entities.find(isOwn)?.principal?.subject;
	}

	/** Returns the entity of the call itself: its input together with its output. */
	add({ operation, principal, input, output }: Exchange): Entity {
		const common = { origin: operation.address, topic: topicOf(operation), principal };
		if (operation.kind === 'command') this.#changed(operation, input);
		// A query may succeed for an id that names nothing.
		const parts = operation.kind === 'command' ? [input, output] : [output];
		return this.#addObject(
			deletes(operation) ? {} : Object.assign({}, ...parts.map(asObject)),
			common,
		);
	}

	#changed(operation: Operation, input: unknown): void {
		const values: readonly Scalar[] = identifiersIn(input);
		for (const value of values) this.#failures.delete(value);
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
		if (fields.size > 0) this.#entities.set(JSON.stringify([common.origin, [...fields]]), entity);
		if (this.#entities.size > ENTITIES_MAX) this.#forgetOne();
		return entity;
	}

	#addInner(
		name: string,
		value: object,
		{ origin, topic, principal }: Omit<Entity, 'fields'>,
	): void {
		const own = /^(?:items|data|results|value)$/.test(name) ? [] : wordsOf(name);
		const common = { origin: `${origin}/${name}`, topic: [...own, ...topic], principal };
		for (const item of Array.isArray(value) ? value.slice(0, ITEMS_MAX) : [value]) {
			this.#addObject(isScalar(item) ? { [name]: item } : asObject(item), common);
		}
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
