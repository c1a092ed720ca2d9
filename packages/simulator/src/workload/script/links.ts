import type { Operation } from 'flotilla/internal';
import type { AliasNames } from '../aliases.ts';
import { isScalar, type Scalar } from '../entity.ts';
import { affinityOf, type Field, isKey, topicOf, wordsOf } from '../inputs/names.ts';
import type { CallLink, ScriptedCall } from './script.ts';

type Request = Pick<ScriptedCall, 'input' | 'principal'>;

interface Leaf extends Field {
	readonly path: readonly string[];
	readonly value: Scalar;
}

/** Each table counts from 1, so equal numbers are the same id only in fields with related names. */
const AFFINITY_MIN = 5;

/** Finds the responses from which calls have their ids. Give it requests and responses in the order of time. */
export class Links {
	readonly #returned = new Map<Scalar, (Leaf & Pick<CallLink, 'call'>)[]>();
	/** The strings that a caller has made up. They are the same in every replay. */
	readonly #invented = new Set<Scalar>();
	readonly #aliases: AliasNames;

	constructor(aliases: AliasNames) {
		this.#aliases = aliases;
	}

	responded(call: CallLink['call'], operation: Operation, output: unknown): void {
		for (const leaf of this.#leavesOf(output, 'id', operation)) {
			if (this.#invented.has(leaf.value) || !mayBeId(leaf)) continue;
			this.#returned.getOrInsertComputed(leaf.value, () => []).push({ ...leaf, call });
		}
	}

	requested(operation: Operation, { input, principal }: Request): readonly CallLink[] {
		const request = {
			input,
			principal: { subject: principal?.subject, tenant: principal?.tenant },
		};
		const leaves = this.#leavesOf(request, '', operation).filter(mayBeId);
		return leaves.flatMap((leaf) => {
			const source = this.#sourceOf(leaf);
			if (source !== undefined) return { to: leaf.path, call: source.call, from: source.path };
			if (typeof leaf.value === 'string') this.#invented.add(leaf.value);
			return [];
		});
	}

	#leavesOf(value: unknown, name: string, operation: Operation): readonly Leaf[] {
		return leavesOf(value, { name, topic: topicOf(operation) }).map((leaf) => ({
			...leaf,
			name: this.#aliases.get(leaf.name) ?? leaf.name,
		}));
	}

	/** The first response with an id is usually that of the call that has created it. */
	#sourceOf(wanted: Leaf) {
		const equal = this.#returned.get(wanted.value) ?? [];
		if (typeof wanted.value === 'string') return equal[0];
		const best = Math.max(AFFINITY_MIN, ...equal.map((known) => affinityOf(wanted, known)));
		return equal.find((known) => affinityOf(wanted, known) === best);
	}
}

/** Returns the request of a call with the ids of this run. The id of a call that has failed this time keeps its old value. */
export function linked(
	call: Request & Pick<ScriptedCall, 'links'>,
	outputs: ReadonlyMap<CallLink['call'], unknown>,
): Request {
	let request: unknown = call;
	for (const link of call.links ?? []) {
		const value = link.from.reduce(memberOf, outputs.get(link.call));
		if (isScalar(value)) request = replaced(request, link.to, value);
	}
	return request as Request;
}

/** A plain word, such as a state or a currency, is no id even if a response had it first. */
function mayBeId({ name, value }: Leaf): boolean {
	return isKey(name) || (typeof value === 'string' && !/^(?:[a-z_ -]*|[A-Z_]*)$/.test(value));
}

function leavesOf(value: unknown, field: Field, path: readonly string[] = []): readonly Leaf[] {
	if (isScalar(value)) return [{ ...field, path, value }];
	if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
	const topic = [...field.topic, ...wordsOf(field.name)];
	return Object.entries(value).flatMap(([name, member]) =>
		leavesOf(member, Array.isArray(value) ? field : { name, topic }, [...path, name]),
	);
}

/** With fewer calls a list is shorter. Its last item then stands for the missing ones. */
function memberOf(value: unknown, key: string): unknown {
	if (Array.isArray(value)) return value[Number(key)] ?? value.at(-1);
	return (value as Readonly<Record<string, unknown>> | null | undefined)?.[key];
}

/** Returns a copy with another value at a path. */
export function replaced(
	whole: unknown,
	[key, ...rest]: readonly string[],
	value: Scalar,
): unknown {
	if (key === undefined) return value;
	const member = replaced(memberOf(whole, key), rest, value);
	return Array.isArray(whole)
		? whole.with(Number(key), member)
		: { ...(whole as object), [key]: member };
}
