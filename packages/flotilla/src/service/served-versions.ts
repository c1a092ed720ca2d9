// The major versions in which a service serves each operation, and the conversions between them.

import { errorMakers } from '../call/error-makers.ts';
import type { OperationVersions, StoredResponse } from '../call/operation-versions.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { DeclaredError } from '../contract/declared-error.ts';
import { checkNow, type WireSchema } from '../contract/schema.ts';
import { schemaVersionOf } from '../contract/upcast.ts';
import { wireForm } from '../contract/wire-form.ts';
import { succeeded } from '../work/command-record.ts';
import type { AnyConversion } from './older-version.ts';
import type { Service } from './service.ts';

/** An operation of an older version, which the current one serves. */
export interface OlderOperation {
	readonly operation: Operation;
	readonly conversion: AnyConversion;
}

export interface ServedVersions extends OperationVersions {
	readonly current: Operation;
	/** By their versions. */
	readonly older: ReadonlyMap<number, OlderOperation>;
	/** Like `since`, for the input alone: a rollback to this version can run work that the current one has stored. */
	readonly inputSince: number;
	/** Like `since`, for the response alone. */
	readonly responseSince: number;
}

/** By the name of the operation. */
export function servedVersionsOf({
	contract,
	olderVersions = [],
}: Pick<Service, 'contract' | 'olderVersions'>): ReadonlyMap<string, ServedVersions> {
	const newestFirst = olderVersions.toSorted((a, b) => b.contract.version - a.contract.version);
	const all = [...contract.operations].map(([name, current]) => {
		const older = newestFirst.flatMap(({ contract: old, conversions }) => {
			const operation = old.operations.get(name);
			return operation === undefined ? [] : { operation, conversion: conversions[name] ?? {} };
		});
		return [name, versionsOf(current, older)] as const;
	});
	return new Map(all);
}

function versionsOf(current: Operation, newestFirst: readonly OlderOperation[]): ServedVersions {
	const oldestWhile = (isSame: (one: OlderOperation) => boolean): number => {
		let since = current.version;
		for (const one of newestFirst) {
			if (one.operation.version !== since - 1 || !isSame(one)) break;
			since--;
		}
		return since;
	};
	const hasSameInput = ({ operation, conversion }: OlderOperation): boolean =>
		conversion.input === undefined && schemaVersionOf(operation) === schemaVersionOf(current);
	const older = new Map(newestFirst.map((one) => [one.operation.version, one]));
	return {
		current,
		older,
		version: current.version,
		since: oldestWhile((one) => hasSameInput(one) && !convertsResponses(one)),
		inputSince: oldestWhile(hasSameInput),
		responseSince: oldestWhile((one) => !convertsResponses(one)),
		olderResponse(version, response) {
			const one = older.get(version);
			return one && convertResponse(current, one, response);
		},
		currentResponse(version, response) {
			const one = older.get(version);
			return one && fromRecorded(one, current, response);
		},
	};
}

/** A response that is converted one way has changed its meaning, so only the reverse conversion can read it. */
function fromRecorded(
	{ operation, conversion }: OlderOperation,
	current: Operation,
	response: StoredResponse,
): StoredResponse | undefined {
	const { recorded = {} } = conversion;
	const partOf = ({ output, errors }: AnyConversion): unknown =>
		response.outcome === succeeded ? output : errors?.[response.outcome];
	if (partOf(conversion) !== undefined && partOf(recorded) === undefined) return undefined;
	return convertResponse(operation, { operation: current, conversion: recorded }, response);
}

function convertsResponses({ conversion: { output, errors = {} } }: OlderOperation): boolean {
	return output !== undefined || Object.keys(errors).length > 0;
}

/** Turns a declared error of the current version into one of an older version; `undefined` if that has none for it. */
export function olderError(
	{ operation, conversion }: OlderOperation,
	code: string,
	data: unknown,
): DeclaredError | undefined {
	const makers = errorMakers(operation);
	return conversion.errors?.[code]?.(data as never, makers as never) ?? makers[code]?.(data);
}

/** Returns `undefined` if the conversion fails. A call that needs it reports that itself. */
function convertResponse(
	from: Operation,
	to: OlderOperation,
	{ outcome, value }: StoredResponse,
): StoredResponse | undefined {
	const { operation, conversion } = to;
	try {
		if (outcome === succeeded) {
			const result = checked(from.output, value);
			const converted = conversion.output ? conversion.output(result as never) : result;
			return { outcome, value: inWireForm(operation.output, converted) };
		}
		const type = from.errors.get(outcome);
		const error = type && olderError(to, outcome, checked(type.data, value));
		const data = error && operation.errors.get(error.code)?.data;
		return error && { outcome: error.code, value: inWireForm(data, error.data) };
	} catch {
		return undefined;
	}
}

function inWireForm(schema: WireSchema | undefined, value: unknown): unknown {
	return schema && wireForm(schema, value, checked(schema, value));
}

function checked(schema: WireSchema | undefined, value: unknown): unknown {
	const result = schema && checkNow(schema, value);
	if (result?.issues !== undefined) throw new TypeError('The value does not match its schema.');
	return result?.value;
}
