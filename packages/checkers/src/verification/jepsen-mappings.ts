import type { Balances, BankInput } from '../collections/bank.ts';
import type { CounterInput, CounterOutput } from '../collections/counter.ts';
import type { SetInput, SetOutput } from '../collections/set.ts';
import { nameOf } from '../formats/edn.ts';
import type { JepsenOperation } from '../formats/jepsen-operations.ts';
import type { JsonValue } from '../formats/json-items.ts';
import { isObject } from '../formats/json-items.ts';
import { show } from '../formats/json-shape.ts';
import { HistoryError } from '../history/history-error.ts';
import type { Operation } from '../history/operation.ts';
import type { CasRegisterInput, CasRegisterOutput } from '../models/cas-register.ts';
import type { QueueInput, QueueOutput } from '../models/fifo-queue.ts';
import type { KeyValueInput, KeyValueOutput } from '../models/key-value.ts';
import type { Value } from '../models/model.ts';
import type { MutexInput, MutexOutput } from '../models/mutex.ts';
import type { RegisterInput, RegisterOutput } from '../models/register.ts';
import type { Element, ListAppendStep, ReadWriteStep } from '../transactions/transaction.ts';

/** Converts an operation for a model; `undefined` if it carries no information. */
export type Mapping<Input, Output> = (raw: JepsenOperation) => Operation<Input, Output> | undefined;

/**
 * In the logs of Jepsen's test of etcd, a failed compare-and-set did run and saw another value. A
 * failed read timed out.
 */
export const casRegisterOfLog: Mapping<CasRegisterInput, CasRegisterOutput> = (raw) => {
	if (raw.f !== 'cas' || raw.type !== 'fail') return casRegisterOperation(raw);
	return withOutcome(raw, casInput(raw), 'ok', false);
};

/**
 * Like Knossos: a failed operation did not run, and a read of nil matches any value, so it is
 * ignored.
 */
export const casRegisterOfEdn: Mapping<CasRegisterInput, CasRegisterOutput> = (raw) =>
	readsNil(raw) ? undefined : casRegisterOperation(raw);

export const registerOfLog: Mapping<RegisterInput, RegisterOutput> = (raw) => {
	if (raw.f === 'read') return withType(raw, { kind: 'read' }, scalarOf(raw.returned ?? null));
	if (raw.f === 'write') return withType(raw, writeInput(raw), null);
	throw unknownName(raw, 'read, write');
};

/** Like Knossos, as `casRegisterOfEdn`. */
export const registerOfEdn: Mapping<RegisterInput, RegisterOutput> = (raw) =>
	readsNil(raw) ? undefined : registerOfLog(raw);

export const keyValueOfEdn: Mapping<KeyValueInput, KeyValueOutput> = (raw) => {
	const key = keyOf(raw.key ?? null, raw);
	switch (raw.f) {
		case 'get':
			return withType(raw, { kind: 'get', key }, scalarOf(raw.returned ?? null));
		case 'put':
			return withType(raw, { kind: 'put', key, value: scalarOf(raw.called) }, null);
		case 'append': {
			if (typeof raw.called !== 'string') throw misshapen(raw, 'a string');
			return withType(raw, { kind: 'append', key, value: raw.called }, null);
		}
		case 'delete':
			return withType(raw, { kind: 'delete', key }, null);
		case 'cas':
			return withType(raw, { ...casInput(raw), key }, true);
		default:
			throw unknownName(raw, 'get, put, append, delete, cas');
	}
};

export const mutexOfEdn: Mapping<MutexInput, MutexOutput> = (raw) => {
	if (raw.f !== 'acquire' && raw.f !== 'release') throw unknownName(raw, 'acquire, release');
	return withType(raw, { kind: raw.f, client: raw.process }, true);
};

/** A failed dequeue found the queue empty. */
export const queueOfEdn: Mapping<QueueInput, QueueOutput> = (raw) => {
	if (raw.f === 'enqueue') {
		return withType(raw, { kind: 'enqueue', value: scalarOf(raw.called) }, null);
	}
	if (raw.f !== 'dequeue') throw unknownName(raw, 'enqueue, dequeue');
	const input: QueueInput = { kind: 'dequeue' };
	if (raw.type === 'fail') return withOutcome(raw, input, 'ok', null);
	return withType(raw, input, scalarOf(raw.returned ?? null));
};

/** `:value` of an add is the element, of a read the set: `#{1 2}`, `[1 2]`. */
export const setOfEdn: Mapping<SetInput, SetOutput> = (raw) => {
	if (raw.f === 'add') {
		return withType(raw, { kind: 'add', element: elementOf(raw.called, raw) }, null);
	}
	if (raw.f !== 'read') throw unknownName(raw, 'add, read');
	if (raw.type !== 'ok') return withType(raw, { kind: 'read' }, null);
	// Many stores return nil before the first add.
	const elements = listOf(raw.returned ?? [], raw, 'a read that returned a set');
	return withType(
		raw,
		{ kind: 'read' },
		elements.map((one) => elementOf(one, raw)),
	);
};

export const counterOfEdn: Mapping<CounterInput, CounterOutput> = (raw) => {
	if (raw.f === 'add')
		return withType(raw, { kind: 'add', delta: numberOf(raw.called, raw) }, null);
	if (raw.f !== 'read') throw unknownName(raw, 'add, read');
	const sum = raw.type === 'ok' ? numberOf(raw.returned ?? null, raw) : null;
	return withType(raw, { kind: 'read' }, sum);
};

/** `:value` of a transfer is `{:from 0, :to 1, :amount 5}`, of a read the balances: `{0 95, 1 105}`. */
export const bankOfEdn: Mapping<BankInput, Balances | null> = (raw) => {
	if (raw.f === 'transfer') return withType(raw, { kind: 'transfer' }, null);
	if (raw.f !== 'read') throw unknownName(raw, 'transfer, read');
	if (raw.type !== 'ok') return withType(raw, { kind: 'read' }, null);
	const balances = Object.entries(recordOf(raw)).map(
		([account, balance]) => [account, numberOf(balance, raw)] as const,
	);
	return withType(raw, { kind: 'read' }, Object.fromEntries(balances));
};

export const uniqueIdsOfEdn: Mapping<unknown, string | number> = (raw) => {
	if (raw.f !== 'generate') throw unknownName(raw, 'generate');
	const id = raw.type === 'ok' ? elementOf(raw.returned ?? null, raw) : '';
	return withType(raw, { kind: 'generate' }, id);
};

/** `[[:w 5 1] [:r 6 2]]`. */
export const readWriteOfEdn: Mapping<readonly ReadWriteStep[], readonly ReadWriteStep[]> = (
	raw,
) => {
	const steps = (value: JsonValue): ReadWriteStep[] =>
		listOf(value, raw, 'a vector of steps').map((step): ReadWriteStep => {
			const [f, key, element] = partsOf(step, raw);
			if (f === 'w') return ['w', keyOf(key, raw), elementOf(element, raw)];
			if (f !== 'r') throw misshapen(raw, 'a vector of :w and :r');
			return ['r', keyOf(key, raw), element === null ? null : elementOf(element, raw)];
		});
	const input = steps(raw.called);
	return withType(raw, input, raw.type === 'ok' ? steps(raw.returned ?? null) : input);
};

function numberOf(value: JsonValue, raw: JepsenOperation): number {
	if (typeof value !== 'number') throw misshapen(raw, 'a number');
	return value;
}

/** Returns the response as a map. */
function recordOf(raw: JepsenOperation): Readonly<Record<string, JsonValue>> {
	const { returned = null } = raw;
	if (!isObject(returned)) throw misshapen(raw, 'a read that returned the balance of each account');
	return returned as Readonly<Record<string, JsonValue>>;
}

function listOf(value: JsonValue, raw: JepsenOperation, expected: string): readonly JsonValue[] {
	if (!Array.isArray(value)) throw misshapen(raw, expected);
	return value;
}

/** Splits a step into its name, key and value. */
function partsOf(step: JsonValue, raw: JepsenOperation): readonly [string, JsonValue, JsonValue] {
	const [f = null, key = null, element = null] = listOf(step, raw, 'a vector of steps');
	return [nameOf(f), key, element];
}

/** `[[:append 5 1] [:r 6 [2 3]]]`. */
export const listAppendOfEdn: Mapping<readonly ListAppendStep[], readonly ListAppendStep[]> = (
	raw,
) => {
	const input = stepsOf(raw.called, raw);
	return withType(raw, input, raw.type === 'ok' ? stepsOf(raw.returned ?? null, raw) : input);
};

const casRegisterOperation: Mapping<CasRegisterInput, CasRegisterOutput> = (raw) => {
	if (raw.f === 'cas') return withType(raw, casInput(raw), true);
	if (raw.f === 'read' || raw.f === 'write') return registerOfLog(raw);
	throw unknownName(raw, 'read, write, cas');
};

function readsNil({ f, type, returned }: JepsenOperation): boolean {
	return f === 'read' && type === 'ok' && returned === null;
}

function withType<Input, Output>(
	raw: JepsenOperation,
	input: Input,
	output: Output,
): Operation<Input, Output> {
	return withOutcome(raw, input, OUTCOMES[raw.type], output);
}

const OUTCOMES = { ok: 'ok', fail: 'failed', info: 'unknown' } as const;

function withOutcome<Input, Output>(
	{ process, calledAt, returnedAt }: JepsenOperation,
	input: Input,
	outcome: Operation['outcome'],
	output: Output,
): Operation<Input, Output> {
	const operation = { process, input, calledAt, returnedAt, outcome };
	return outcome === 'ok' ? { ...operation, output } : operation;
}

function writeInput(raw: JepsenOperation) {
	return { kind: 'write', value: scalarOf(raw.called) } as const;
}

function casInput(raw: JepsenOperation) {
	const [expected, value, ...rest] = listOf(raw.called, raw, 'a vector of two values');
	if (expected === undefined || value === undefined || rest.length > 0) {
		throw misshapen(raw, 'a vector of two values');
	}
	return { kind: 'cas', expected: scalarOf(expected), value: scalarOf(value) } as const;
}

function stepsOf(value: JsonValue, raw: JepsenOperation): ListAppendStep[] {
	return listOf(value, raw, 'a vector of steps').map((step): ListAppendStep => {
		const [f, key, element] = partsOf(step, raw);
		if (f === 'append') return ['append', keyOf(key, raw), elementOf(element, raw)];
		if (f !== 'r') throw misshapen(raw, 'a vector of :append and :r');
		if (element === null) return ['r', keyOf(key, raw), null];
		const elements = listOf(element, raw, 'a read that returned a vector');
		return ['r', keyOf(key, raw), elements.map((one) => elementOf(one, raw))];
	});
}

function keyOf(value: JsonValue, raw: JepsenOperation): string {
	if (value === null) throw misshapen(raw, 'a key');
	return nameOf(value);
}

function elementOf(value: JsonValue, raw: JepsenOperation): Element {
	if (value === null) throw misshapen(raw, 'an element');
	return typeof value === 'number' ? value : keyOf(value, raw);
}

/** Represents collections by their text. */
function scalarOf(value: JsonValue): Value {
	return typeof value === 'object' && value !== null ? JSON.stringify(value) : value;
}

function misshapen({ f, called, line }: JepsenOperation, expected: string): HistoryError {
	return new HistoryError(`:${f} ${show(called)}: ${expected} was expected`, line);
}

function unknownName({ f, line }: JepsenOperation, known: string): HistoryError {
	return new HistoryError(
		`:${f} is not an operation of this model: one of ${known} was expected`,
		line,
	);
}
