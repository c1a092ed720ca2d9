import type { CallContext } from '../call/call-context.ts';
import type { CallPipeline } from '../call/call-pipeline.ts';
import { type ErrorMakersByName, errorMakers } from '../call/error-makers.ts';
import type { Logger } from '../call/logger.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { wireForm } from '../contract/wire-form.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { countedIfDeprecated } from './deprecated-calls.ts';
import type { AnyConversion, OlderVersion } from './older-version.ts';

interface OlderVersionParts {
	readonly calls: CallPipeline;
	readonly logger: Logger;
	readonly telemetry: Telemetry;
}

/** Registers the operations of an older version, which call those of the current one. */
export function serveOlderVersion(
	{ contract, current, conversions }: OlderVersion,
	{ calls, logger, telemetry }: OlderVersionParts,
): void {
	for (const operation of contract.operations.values()) {
		const target = current.operations.get(operation.name) as Operation;
		const route = { operation, target, conversion: conversions[operation.name] ?? {}, calls };
		const run = operation.streaming ? streamBy(route) : respondBy(route);
		const counted = countedIfDeprecated(operation, run, telemetry);
		calls.register({ operation, run: counted, logger, isForwarding: true });
	}
}

interface Route {
	readonly operation: Operation;
	readonly target: Operation;
	readonly conversion: AnyConversion;
	readonly calls: CallPipeline;
}

const same = (value: never): unknown => value;

function respondBy({ operation, target, conversion, calls }: Route) {
	const { input: toCurrent = same, output: toOld = same } = conversion;
	return async (input: never, call: CallContext): Promise<unknown> => {
		const { command, isExternal, onlyRecorded, consistency } = call;
		const converted = toCurrent(input);
		let isReplay = false;
		const own = command && {
			idempotencyKey: call.idempotencyKey,
			job: call.job,
			onlyRecorded,
			onReplay: () => {
				isReplay = true;
			},
		};
		try {
			const result = toOld(
				(await calls.invoke(target, converted, { isExternal, consistency, ...own })) as never,
			);
			if (command === undefined || !isReplay) return result;
			command.source = 'record';
			// Replayed results are not validated elsewhere, and this one is newly converted.
			const checked = await operation.output?.check(result);
			if (operation.output === undefined || checked?.issues !== undefined) return result;
			return wireForm(operation.output, result, checked?.value);
		} catch (error) {
			throw convertedError(error, operation, conversion);
		}
	};
}

function streamBy({ operation, target, conversion, calls }: Route) {
	const { input: toCurrent = same, output: toOld = same } = conversion;
	return async function* (
		input: never,
		{ isExternal, consistency }: CallContext,
	): AsyncIterable<unknown> {
		try {
			for await (const item of calls.stream(target, toCurrent(input), {
				isExternal,
				consistency,
			})) {
				yield toOld(item as never);
			}
		} catch (error) {
			throw convertedError(error, operation, conversion);
		}
	};
}

/** Turns an error of the current operation into one of the old operation, with the same effect. */
function convertedError(error: unknown, operation: Operation, { errors }: AnyConversion): unknown {
	const makers: ErrorMakersByName = errorMakers(operation);
	if (isDeclaredError(error)) {
		const { code, data } = error;
		return errors?.[code]?.(data as never, makers as never) ?? makers[code]?.(data) ?? error;
	}
	if (!isFlotillaError(error)) return error;
	const { code, message, effect, details } = error;
	const own = { ...details, operation: operation.address };
	return new FlotillaError(code, message, { effect, details: own, cause: error });
}
