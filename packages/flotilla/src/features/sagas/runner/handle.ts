import type { CallContext } from '../../../call/call-context.ts';
import { errorMapKey } from '../../../call/misuse.ts';
import { currentContext } from '../../../context/current.ts';
import { commandsByName, commandsByNeed } from '../../../contract/commands-by-name.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import type { Schema } from '../../../contract/schema.ts';
import type { Limits } from '../../../limits.ts';
import type { SagaStep } from '../../../service/saga.ts';
import { type ServedVersions, servedVersionsOf } from '../../../service/served-versions.ts';
import type { Service } from '../../../service/service.ts';
import { boundMembers } from '../../../work/bound-members.ts';
import { jobLimits } from '../../jobs/limits.ts';
import { CodeDigests } from '../model/code-digests.ts';
import { awaitedSignal, type DeclaredSignals } from '../model/declared-signals.ts';
import { checkName, storedInput } from '../model/input-checks.ts';
import type { Journal } from '../model/journal.ts';
import { type GivenOptions, planOf, type StepOptionsParts } from '../model/step-options.ts';
import type { BegunSaga, OwnedSaga } from '../model/stored-saga.ts';
import type { Attempt } from './attempt.ts';
import { runChild } from './child-saga.ts';
import { waitForAnySignal, waitForSignal } from './signal-waits.ts';

interface WaitOptions {
	readonly timeoutMs?: number;
	readonly key?: string;
}

/** An attempt, and what it is an attempt at. */
export interface SagaAttempt {
	readonly attempt: Attempt;
	readonly saga: BegunSaga & Partial<Pick<OwnedSaga, 'rejection'>>;
	readonly journal: Journal;
}

/** The attempts by the calls of their handlers. */
export type Attempts = WeakMap<CallContext, SagaAttempt>;

export interface HandleParts extends StepOptionsParts {
	/** The commands of the service, by name. */
	readonly commands: Readonly<Record<string, Operation>>;
	/** By the name of the operation. */
	readonly versions: ReadonlyMap<string, ServedVersions>;
	readonly digests: CodeDigests;
	readonly signals: DeclaredSignals;
}

export function handlePartsOf(service: Service, limits: Limits): HandleParts {
	const { contract, needs } = service;
	return {
		commands: commandsByName(contract),
		commandsByNeed: commandsByNeed(needs),
		limits,
		signals: contract.definition.signals,
		versions: servedVersionsOf(service),
		digests: new CodeDigests(Object.values(needs)),
	};
}

/** Runs the code that a handler has passed to `saga`. */
export function orchestrate(
	call: CallContext,
	current: SagaAttempt,
	work: (s: unknown) => unknown,
	parts: HandleParts,
): unknown {
	call.command?.on('orchestrate');
	if (call.command !== undefined) call.command.onMisuse = failing(current.attempt);
	current.attempt.enter();
	return work(handleOf(current, { call, code: work }, parts));
}

function failing(attempt: Attempt): (error: Error) => void {
	return (error) => attempt.end({ type: 'failed', error });
}

/** The handle `s` of the code of a saga. */
function handleOf(
	current: SagaAttempt,
	{ call, code }: { readonly call: CallContext; readonly code: (s: unknown) => unknown },
	parts: HandleParts,
): object {
	const { attempt, saga, journal } = current;
	const check = (name: unknown, subject: string): void => {
		checkName(name, subject);
		// A replay does not run the outer step, so it would never reach this one.
		if ((currentContext() ?? call) !== call)
			throw new TypeError(
				`${subject}: '${name}' is inside another step. Move it out, or use a child saga.`,
			);
	};
	// Earlier releases numbered the sleeps of a saga, and its journal keeps these names.
	const hasNumberedSleeps = saga.run === 0 && journal.find('sleep') !== undefined;
	return {
		[errorMapKey]: (map: (error: unknown) => unknown) => attempt.mapError(map),
		step: (name: string, run: (step: SagaStep) => unknown, options: GivenOptions = {}) => {
			check(name, 'A step did not run');
			const codeDigest = (): number => parts.digests.of(code, run);
			return attempt.step(
				name,
				run,
				planOf({ kind: 'step', step: name, codeDigest }, options, parts),
			);
		},
		tx: (name: string, work: (t: unknown) => unknown, options: GivenOptions = {}) => {
			check(name, 'A step did not run');
			const codeDigest = (): number => parts.digests.of(code, work);
			return attempt.transaction(
				name,
				work,
				planOf({ kind: 'tx', step: name, codeDigest }, options, parts),
			);
		},
		sleep: (name: string, ms: number) => {
			check(name, '`s.sleep(name, ms)` did not begin');
			const step = hasNumberedSleeps ? 'sleep' : `sleep ${name}`;
			return attempt.wait(step, { signals: [], forMs: checkedMs(ms) });
		},
		wait: (name: string, second?: Schema | WaitOptions, third?: WaitOptions) => {
			check(name, 'A wait did not begin');
			const hasSchema = second !== undefined && '~standard' in second;
			const options = hasSchema ? third : second;
			const given = { name, schema: hasSchema ? second : undefined, key: options?.key };
			const { queue, schema } = awaitedSignal(parts.signals, given);
			return waitForSignal(attempt, queue, schema, checkedMs(options?.timeoutMs ?? Infinity));
		},
		waitForAny: (given: Readonly<Record<string, Schema>> | string[], options?: WaitOptions) => {
			const named = Array.isArray(given)
				? given.map((name) => [name, undefined] as const)
				: Object.entries(given);
			const [first, ...others] = named.map(([name]) => name);
			for (const name of [first, ...others]) check(name, 'A wait did not begin');
			const schemas = Object.fromEntries(
				named.map(([name, schema]) => [
					name,
					awaitedSignal(parts.signals, { name, schema }).schema,
				]),
			);
			return waitForAnySignal(attempt, schemas, checkedMs(options?.timeoutMs ?? Infinity));
		},
		deprecatePatch: (name: string) => {
			check(name, 'A patch is invalid');
			attempt.deprecatePatch(name);
		},
		patched: (name: string, options?: { readonly enabled?: boolean }) => {
			check(name, 'A patch is invalid');
			return attempt.patched(name, options?.enabled ?? true);
		},
		child: boundMembers(
			parts.commands,
			(command) => (name: string, input: unknown, options?: object) => {
				check(name, `The child saga ${command.address} did not start`);
				const versions = parts.versions.get(command.name) as ServedVersions;
				const child = { versions, name, input, options };
				return attempt.watched(runChild(attempt, saga, child, parts.limits));
			},
		),
		continueAsNew: (input: unknown) => {
			const subject = `The saga ${saga.id} did not continue as new`;
			attempt.end({
				type: 'continued',
				...storedInput(call.operation, input, parts.limits, subject),
			});
			return new Promise(() => {});
		},
	};
}

/** Rounds up, because the database holds whole milliseconds. A negative time is that until a deadline which has passed. */
function checkedMs(ms: number): number {
	const isInRange = ms <= jobLimits.delayMaxMs || ms === Number.POSITIVE_INFINITY;
	if (typeof ms === 'number' && isInRange) return Math.max(0, Math.ceil(ms));
	throw new TypeError(`A saga was to wait for ${ms} ms, but may wait for at most 10 years.`);
}
