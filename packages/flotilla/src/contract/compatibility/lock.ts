import type { EventType } from '../compile-events.ts';
import type { HttpOperation, Operation } from '../compile-operations.ts';
import { compileSchema } from '../compile-schema.ts';
import type { Contract } from '../contract.ts';
import { definitionOf } from '../definition-of.ts';
import { DATA, MAPS } from '../draft-07.ts';
import { travellingSchemas } from '../json-schema.ts';
import { inOrder } from '../order.ts';
import { grpcMethodOf, grpcServiceOf } from '../protobuf/grpc-names.ts';
import type { JsonSchema } from '../schema.ts';
import { Components } from '../schema-components.ts';
import { type FieldTable, numberFields, numbersOf } from './field-numbers.ts';
import { type LockedBinding, lockBinding } from './http-binding.ts';
import { type LockedUpcasters, lockUpcasters } from './upcasters.ts';

/**
 * The part of contracts that others rely on, as plain JSON: the content of `contracts.lock.json`. Two locks show
 * whether a change breaks somebody, and each lock keeps the field numbers that binary protocols use.
 */
export interface ContractsLock {
	/** The version of this format. */
	readonly lock: 1;
	/** By name and major version: `orders.v1`. */
	readonly contracts: Readonly<Record<string, LockedContract>>;
	/** By service and name: `orders/order`. See `lockAggregates`. */
	readonly aggregates?: Readonly<Record<string, LockedAggregate>>;
}

/** The events that an aggregate stores, private and published ones. */
export interface LockedAggregate {
	readonly events: Readonly<Record<string, LockedUpcasters>>;
	readonly retired: readonly string[];
	/** The schemas of the events, as in a contract: `placed.data`. */
	readonly $defs: Readonly<Record<string, JsonSchema>>;
}

export interface LockedContract {
	readonly operations: Readonly<Record<string, LockedOperation>>;
	readonly events: Readonly<Record<string, LockedEvent>>;
	/**
	 * The schemas of all values that travel: `place.input`, `place.output`, `place.errors.outOfStock`, `placed.data`,
	 * and those with their own name, such as `Order` for `.meta({ id: 'Order' })`. References lead to
	 * `#/$defs/NAME`, so the contract is the root of its schemas.
	 */
	readonly $defs: Readonly<Record<string, JsonSchema>>;
	/** The fields of each object, in the order of their numbers. */
	readonly fields: FieldTable;
	/** Absent without signals and pieces. */
	readonly sagas?: LockedSagas;
}

/** The values that sagas store. No protocol carries them, so their fields have no numbers. */
export interface LockedSagas {
	readonly signals: Readonly<Record<string, { readonly key?: string }>>;
	/** The commands that stream pieces. */
	readonly pieces: readonly string[];
	/** `signals.decision.data`, `answer.pieces`, and the schemas with their own name. */
	readonly $defs: Readonly<Record<string, JsonSchema>>;
}

export interface LockedOperation extends LockedUpcasters {
	readonly kind: Operation['kind'];
	readonly streaming?: true;
	/** The results of the command are not recorded. */
	readonly idempotent?: true;
	readonly auth?: string;
	/** The gRPC method, if the contract names it or its service: `library.v1.Library/GetBook`. */
	readonly grpc?: string;
	readonly http?: Pick<HttpOperation, 'status'> &
		LockedBinding & {
			/** `POST /v1/orders` */
			readonly route: string;
			/** The field that `ETag` and `If-Match` stand for. */
			readonly version?: string;
			/** The field that travels in a cookie. */
			readonly cookie?: string;
			/** The field from which a stream resumes. */
			readonly resume?: string;
		};
	/** The HTTP status of each declared error. */
	readonly errors?: Readonly<Record<string, number>>;
}

export interface LockedEvent extends LockedUpcasters {
	/** The field that holds the ordering key. */
	readonly key: string;
	/** Absent for a durable event. */
	readonly reach?: 'every instance';
}

/**
 * Locks contracts: a pure function of the contracts and the earlier lock. Each field of an object has a number that
 * no other field of it ever had or will have.
 *
 * @param earlier The lock of the last time: its field numbers and its aggregates stay.
 * @example
 * const lock = lockContracts([Orders], earlier);
 * fieldNumbers(lock, 'orders.v1', 'Order').get('id'); // 1
 */
export function lockContracts(
	contracts: readonly Contract[],
	earlier?: ContractsLock,
): ContractsLock {
	const locked = inOrder(contracts).map((contract): [string, LockedContract] => {
		const name = lockedName(contract);
		const $defs = schemasOf(contract);
		const fields = numberFields($defs, earlier?.contracts[name]?.fields ?? {});
		return [name, { ...membersOf(contract), $defs, fields, ...sagasOf(contract) }];
	});
	return { ...earlier, lock: 1, contracts: Object.fromEntries(locked) };
}

/**
 * Numbers the fields that a lock lacks and changes nothing else: fields that are gone for now keep their numbers, and
 * the lock still describes the contracts as they were when they were locked.
 *
 * @returns The new lock, and the added fields: `orders.v1 Order.total`.
 */
export function addFields(
	lock: ContractsLock,
	contracts: readonly Contract[],
): { readonly lock: ContractsLock; readonly added: readonly string[] } {
	const all = { ...lock.contracts };
	const added: string[] = [];
	for (const [name, now] of Object.entries(lockContracts(contracts, lock).contracts)) {
		const before = lock.contracts[name]?.fields ?? {};
		const fields = { ...before };
		for (const [object, numbered] of Object.entries(now.fields)) {
			const known = before[object] ?? [];
			const further = numbered.slice(known.length);
			if (further.length === 0) continue;
			fields[object] = [...known, ...further];
			added.push(...further.map((field) => `${name} ${object}.${field}`));
		}
		all[name] = { ...(lock.contracts[name] ?? now), fields };
	}
	return { lock: { ...lock, contracts: all }, added };
}

function lockedName({ name, version }: Contract): string {
	return `${name}.v${version}`;
}

/**
 * The numbers of the fields of an object, from 1, by name.
 *
 * @param contract `orders.v1`
 * @param schema The name of its schema: `Order` for `.meta({ id: 'Order' })`, or `place.input`. An object inside of
 *   another one without its own name: `place.input.address`, also for the items of an array.
 * @returns Empty when the lock has no such object.
 */
export function fieldNumbers(
	lock: ContractsLock,
	contract: string,
	schema: string,
): ReadonlyMap<string, number> {
	return numbersOf(lock.contracts[contract]?.fields[schema] ?? []);
}

function schemasOf(contract: Contract): Readonly<Record<string, JsonSchema>> {
	return lockSchemas(
		travellingSchemas(contract, '').map(([name, { schema }]) => [name, schema.json]),
	);
}

function sagasOf({ definition, operations }: Contract): Pick<LockedContract, 'sagas'> {
	const signals = Object.entries(definition.signals ?? {});
	const pieces = [...operations].flatMap(([name, { pieces }]) =>
		pieces === undefined ? [] : [[name, pieces.json] as const],
	);
	if (signals.length + pieces.length === 0) return {};
	const $defs = lockSchemas([
		...pieces.map(([name, json]) => [`${name}.pieces`, json] as const),
		...signals.map(([name, { data }]) => {
			const json = data && compileSchema(`the signal '${name}'`, 'data', data).json;
			return [`signals.${name}.data`, json ?? { type: 'null' }] as const;
		}),
	]);
	const keys = signals.map(([name, { key }]) => [name, key === undefined ? {} : { key }]);
	return {
		sagas: { signals: Object.fromEntries(keys), pieces: pieces.map(([name]) => name), $defs },
	};
}

/** Makes the `$defs` of a lock from schemas and their names. */
export function lockSchemas(
	named: readonly (readonly [string, JsonSchema])[],
): Readonly<Record<string, JsonSchema>> {
	const reserved = Object.fromEntries(named.map(([name]) => [name, {}]));
	const components = new Components('#/$defs/', reserved);
	const own = named.map(([name, json]): [string, JsonSchema] => [
		name,
		components.adopt(json, name),
	]);
	const all = { ...components.schemas(), ...Object.fromEntries(own) };
	return mapped(all, withoutTexts) as Readonly<Record<string, JsonSchema>>;
}

/** Drops what only people read, so that another description is no change. */
function withoutTexts(schema: unknown): unknown {
	if (Array.isArray(schema)) return schema.map(withoutTexts);
	if (typeof schema !== 'object' || schema === null) return schema;
	const kept = Object.entries(schema).filter(([keyword]) => !TEXTS.has(keyword));
	return Object.fromEntries(
		kept.map(([keyword, value]) => {
			if (DATA.has(keyword) || keyword === 'x-protobuf-enum') return [keyword, value];
			return [keyword, MAPS.has(keyword) ? mapped(value, withoutTexts) : withoutTexts(value)];
		}),
	);
}

const TEXTS: ReadonlySet<string> = new Set(['title', 'description', 'examples', '$comment']);

function mapped(map: object, change: (value: unknown) => unknown): object {
	return Object.fromEntries(Object.entries(map).map(([name, value]) => [name, change(value)]));
}

function membersOf(contract: Contract): Pick<LockedContract, 'operations' | 'events'> {
	const { operations, events } = contract;
	return {
		operations: Object.fromEntries(
			[...operations].map(([name, one]) => [name, lockedOperation(contract, one)]),
		),
		events: Object.fromEntries([...events].map(([name, one]) => [name, lockedEvent(one)])),
	};
}

function lockedEvent(event: EventType): LockedEvent {
	const { key, reach } = event;
	return { key, ...lockUpcasters(event), ...(reach !== 'durable' && { reach }) };
}

function lockedOperation(contract: Contract, operation: Operation): LockedOperation {
	const grpc = contract.definition.grpc ?? definitionOf(contract, operation).grpc;
	const { kind, streaming, idempotent, auth, http, errors } = operation;
	return {
		kind,
		...(streaming && { streaming }),
		...(idempotent && { idempotent }),
		...lockUpcasters(operation),
		...(auth !== undefined && { auth }),
		...(grpc && { grpc: `${grpcServiceOf(contract)}/${grpcMethodOf(contract, operation)}` }),
		...(http && {
			http: {
				route: `${http.method} ${http.path}`,
				status: http.status,
				...(http.versionField !== undefined && { version: http.versionField }),
				...(http.cookieField !== undefined && { cookie: http.cookieField }),
				...(http.resumeField !== undefined && { resume: http.resumeField }),
				...lockBinding(http),
			},
		}),
		...(errors.size > 0 && {
			errors: Object.fromEntries([...errors].map(([code, { status }]) => [code, status])),
		}),
	};
}
