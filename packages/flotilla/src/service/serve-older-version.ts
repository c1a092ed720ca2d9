import type { CallContext } from '../call/call-context.ts';
import type { CallPipeline } from '../call/call-pipeline.ts';
import type { CommandLife } from '../call/command-life.ts';
import type { Logger } from '../call/logger.ts';
import { Forwarding } from '../call/operation-versions.ts';
import { hasGeneratedKey, traitsOf } from '../context/identity.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import { wireForm } from '../contract/wire-form.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { bareMessage } from '../transport/error-body.ts';
import { succeeded } from '../work/command-record.ts';
import { countedIfDeprecated } from './deprecated-calls.ts';
import type { AnyConversion, OlderVersion } from './older-version.ts';
import { olderError } from './served-versions.ts';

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

function respondBy(route: Route) {
	const { operation, target, conversion, calls } = route;
	const { input: toCurrent = same, output: toOld = same } = conversion;
	return async (input: never, call: CallContext): Promise<unknown> => {
		const { command, isExternal, consistency } = call;
		if (command !== undefined) return forwardCommand(route, input, call);
		const converted = toCurrent(input);
		try {
			return toOld((await calls.invoke(target, converted, { isExternal, consistency })) as never);
		} catch (error) {
			throw convertedError(error, operation, conversion);
		}
	};
}

async function forwardCommand(route: Route, input: never, call: CallContext): Promise<unknown> {
	const { operation, target, conversion, calls } = route;
	const { isExternal, onlyRecorded, idempotencyKey, origin, supervisor } = call;
	const command = call.command as CommandLife;
	const forwarding = new Forwarding(call);
	const converted = convertedInput(conversion, input, call);
	const onReplay = (): void => {
		command.source = 'record';
	};
	const options = { isExternal, onlyRecorded, idempotencyKey, supervisor, forwarding, onReplay };
	const current = await calls
		.invoke(target, converted, hasGeneratedKey(origin) ? { ...options, origin } : options)
		.catch((error: unknown) => Promise.reject(convertedError(error, operation, conversion)));
	const { replayed } = forwarding;
	if (replayed !== undefined) {
		command.source = 'record';
		if (replayed.outcome === succeeded) return replayed.value;
		throw new DeclaredError(operation.address, replayed.outcome, replayed.value);
	}
	// A replay has no result for a caller that awaits none.
	if (command.source === 'record' && !traitsOf(origin).awaitsResult) return undefined;
	const result = (conversion.output ?? same)(current as never);
	if (command.source !== 'record') return result;
	// Replayed results are not validated elsewhere, and this one is newly converted.
	const checked = await operation.output?.check(result);
	if (operation.output === undefined || checked?.issues !== undefined) return result;
	return wireForm(operation.output, result, checked?.value);
}

function convertedInput(
	{ input: toCurrent = same }: AnyConversion,
	input: never,
	call: CallContext,
): unknown {
	try {
		return toCurrent(input);
	} catch (error) {
		// An input that only looks for its record may be invalid.
		if (call.onlyRecorded) return input;
		throw error;
	}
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
function convertedError(error: unknown, operation: Operation, conversion: AnyConversion): unknown {
	if (isDeclaredError(error))
		return olderError({ operation, conversion }, error.code, error.data) ?? error;
	if (!isFlotillaError(error)) return error;
	const { code, effect, details } = error;
	const own = { ...details, operation: operation.address };
	return new FlotillaError(code, bareMessage(error), { effect, details: own, cause: error });
}
