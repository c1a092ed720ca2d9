import type { DeterministicMachine } from '@flotilla/protocols';
import { errorMakers } from '../../call/error-makers.ts';
import { digestOf } from '../../call/input-digest.ts';
import { clientOrigin } from '../../context/identity.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import { isDeclaredError } from '../../contract/declared-error.ts';
import { copyJson, NotJson } from '../../contract/json-value.ts';
import type { WireSchema } from '../../contract/schema.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import { fieldsOf, isObject, text } from '../../transport/fields.ts';
import { textOf } from '../../transport/frame.ts';
import { utf8 } from '../consensus/bytes.ts';
import type { MachineDefinition } from './definition.ts';
import { memberOf } from './keyring.ts';
import { byzantineLimits } from './limits.ts';

/** One call in a request, which is the JSON `{ nonce, calls }`. Its result is `{ nonce, outcomes }`. */
export interface MachineCall {
	readonly name: string;
	readonly input?: unknown;
	/** The `commandId` of a command. */
	readonly id?: string | undefined;
}

/** Has no text of an exception, because that differs between versions of Node. */
export type Outcome =
	| { readonly output?: unknown }
	| { readonly error: string; readonly data: unknown }
	| { readonly failure: Failure };

export type Failure = 'invalid' | 'threw' | 'key-reused' | 'state-too-large' | 'answer-too-large';

type Recorded = readonly [id: string, inputDigest: string, outcome: string, sizeBytes: number];

interface ExecutorParts extends MachineDefinition {
	readonly crypto: Cryptography;
	readonly threw: (operation: string, error: unknown) => void;
}

/** Runs the handlers of a machine on the requests of members, which may have sent anything. */
export class Executor implements DeterministicMachine {
	readonly #parts: ExecutorParts;
	/** As JSON, so a failed handler leaves no trace, and a loaded state behaves like a computed one. */
	#state: string;
	/** The latest commands of each member. A liar can neither take nor push out the keys of another. */
	#records = new Map<string, Recorded[]>();

	constructor(parts: ExecutorParts) {
		this.#parts = parts;
		this.#state = JSON.stringify(parts.initial);
	}

	execute(request: Uint8Array, client: string): Uint8Array {
		const { nonce, calls } = parseRequest(request);
		const outcomes = calls.map((call) => this.#once(call, memberOf(client)));
		return utf8(`{"nonce":${JSON.stringify(nonce)},"outcomes":[${outcomes}]}`);
	}

	save(): Uint8Array {
		return utf8(JSON.stringify([this.#state, [...this.#records]]));
	}

	load(saved: Uint8Array): void {
		const [state, records] = JSON.parse(textOf(saved));
		this.#state = state;
		this.#records = new Map(records);
	}

	#once({ name, input, id }: MachineCall, member: string): string {
		const operation = this.#parts.contract.operations.get(name);
		if (operation?.kind === 'query') return this.#run(operation, input, member);
		if (operation === undefined || typeof id !== 'string' || id === '') return failure('invalid');
		const records = this.#records.get(member) ?? [];
		const digest = digestOf(
			input,
			{ idempotencyKey: id, origin: clientOrigin },
			this.#parts.crypto,
		).slice(0, 16);
		const [, firstDigest, first] = records.find(([known]) => known === id) ?? [];
		if (first !== undefined) return firstDigest === digest ? first : failure('key-reused');
		const outcome = this.#run(operation, input, member);
		if (outcome.startsWith('{"failure"')) return outcome;
		records.push([id, digest, outcome, utf8(id + digest + outcome).length]);
		let sizeBytes = records.reduce((sum, record) => sum + record[3], 0);
		while (sizeBytes > byzantineLimits.recordsBytes) sizeBytes -= (records.shift() as Recorded)[3];
		this.#records.set(member, records);
		return outcome;
	}

	#run(operation: Operation, input: unknown, member: string): string {
		try {
			const checked = check(operation.input, input);
			if (checked.issues !== undefined) return failure('invalid');
			const state = JSON.parse(this.#state, withoutPrototype);
			const outcome = this.#handle(operation, { state, input: checked.value, member });
			const result = JSON.stringify(outcome);
			if (utf8(result).length > byzantineLimits.responseBytes) return failure('answer-too-large');
			if (operation.kind === 'query' || 'error' in outcome) return result;
			const copy = copyJson(state);
			if (copy instanceof NotJson)
				throw new TypeError(`The state at ${copy.path}: ${copy.reason}.`);
			const next = JSON.stringify(state);
			if (utf8(next).length > byzantineLimits.stateBytes) return failure('state-too-large');
			this.#state = next;
			return result;
		} catch (error) {
			this.#parts.threw(operation.address, error);
			return failure('threw');
		}
	}

	#handle(
		operation: Operation,
		{ state, input, member }: Record<'state' | 'input' | 'member', unknown>,
	): Outcome {
		const call = { member, errors: errorMakers(operation) };
		try {
			const handler = this.#parts.handlers[operation.name];
			const output = atOnce(handler?.(state as never, input as never, call as never));
			const [issue] = check(operation.output, output).issues ?? [];
			if (issue)
				throw new TypeError(
					`The output is invalid: ${issue.path || 'the value'}: ${issue.message}.`,
				);
			return operation.output === undefined ? {} : { output };
		} catch (error) {
			if (isDeclaredError(error)) return { error: error.code, data: error.data };
			throw error;
		}
	}
}

function parseRequest(request: Uint8Array): { nonce: string; calls: readonly MachineCall[] } {
	try {
		const fields = fieldsOf(request);
		const calls = (fields.calls as MachineCall[]).filter((call) => isObject(call));
		return { nonce: text(fields, 'nonce'), calls: calls.slice(0, byzantineLimits.callsPerRequest) };
	} catch {
		return { nonce: '', calls: [] };
	}
}

function failure(reason: Failure): string {
	return JSON.stringify({ failure: reason });
}

function check(schema: WireSchema | undefined, value: unknown) {
	return atOnce(schema?.check(value) ?? { value: undefined, issues: undefined });
}

function atOnce<T>(value: T | Promise<T>): T {
	if (!(value instanceof Promise)) return value;
	value.catch(() => {});
	throw new TypeError('The handlers and schemas of a machine must be synchronous.');
}

/** Keeps an input that a handler uses as a key, such as `constructor`, away from prototypes. */
function withoutPrototype(_key: string, value: unknown): unknown {
	return isObject(value) ? Object.setPrototypeOf(value, null) : value;
}
