import type { Operation } from 'flotilla/internal';
import type { Entity, Scalar } from '../entity.ts';
import type { Ids } from './ids.ts';
import { type Field, isKey } from './names.ts';

/** The first call that had an id, in its input or its response. */
export interface Source {
	/** Absent for a row of a snapshot. */
	readonly operation: Operation | undefined;
	readonly entity: Entity;
}

/** The subject that has each relation to the data of a call, such as the creator of an offer, or the `sellerId` of its item. */
export type Roles = ReadonlyMap<string, string>;

/** How many references lie between an id and the farthest subject that has a role for it. */
const ROLE_DEPTH = 2;

/** Where each id of a workload has come from. */
export class Sources {
	readonly #ids: Ids;
	readonly #byId = new Map<string, Source>();

	constructor(ids: Ids) {
		this.#ids = ids;
	}

	of(field: Field, value: Scalar): Source | undefined {
		return this.#byId.get(this.#ids.of(field, value));
	}

	/** Takes the entities that a successful call has added to the memory. */
	add(operation: Operation | undefined, entities: readonly Entity[]): void {
		for (const entity of entities) {
			for (const id of this.#ids.ofEntity(entity).values())
				this.#byId.getOrInsertComputed(id, () => ({ operation, entity }));
		}
	}

	/** Whether a subject has created one of the ids of an input, by a command with the same scope. */
	isCreator(subject: string, operation: Operation, input: unknown): boolean {
		return this.#ids
			.ofInput(operation, input)
			.flatMap((id) => this.#byId.get(id) ?? [])
			.filter(
				(source) =>
					source.operation?.kind === 'command' && source.operation.auth === operation.auth,
			)
			.some(({ entity }) => entity.principal?.subject === subject);
	}

	/** Follows the ids of an input to the subjects that have created them, or that their objects name. */
	rolesOf(operation: Operation, input: unknown, subjects: readonly string[]): Roles {
		const roles = new Map<string, string>();
		const follow = (path: readonly string[], id: string): void => {
			const source = this.#byId.get(id);
			const isSubject = subjects.includes(id);
			const creator =
				source?.operation?.kind === 'query' ? undefined : source?.entity.principal?.subject;
			const subject = isSubject ? id : creator;
			if (subject !== undefined) roles.set(path.join('.'), subject);
			if (isSubject || source === undefined || path.length > ROLE_DEPTH) return;
			for (const [name, next] of this.#ids.ofEntity(source.entity)) {
				if (next !== id && (isKey(name) || subjects.includes(next))) follow([...path, name], next);
			}
		};
		for (const { field, value } of this.#ids.keysOf(operation, input))
			follow([field.name], this.#ids.of(field, value));
		return roles;
	}
}
