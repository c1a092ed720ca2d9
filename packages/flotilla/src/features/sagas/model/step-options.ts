import type { Operation } from '../../../contract/compile-operations.ts';
import type { Upcaster } from '../../../contract/definition.ts';
import type { Schema } from '../../../contract/schema.ts';
import { problemOfUpcasters, upcastersOf } from '../../../contract/upcast.ts';
import { nearest } from '../../../errors/nearest.ts';
import type { Limits } from '../../../limits.ts';
import { boundMembers } from '../../../work/bound-members.ts';
import {
	longestRetryDelayMs,
	problemOfRetryPolicy,
	type RetryPolicy,
} from '../../../work/retry-policy.ts';
import { storedInput } from './input-checks.ts';
import type { StoredCommand, StoredCompensation } from './journal.ts';
import type { ResultType } from './step-result.ts';
import { inputOf } from './stored-saga.ts';

/** The options of `s.step` and `s.tx`, as plain JavaScript may give them. */
export interface GivenOptions {
	readonly output?: Schema;
	readonly from?: Upcaster | readonly Upcaster[];
	readonly compensate?: StepPlan['compensate'];
	readonly compensateWith?: (commands: object, result: unknown) => unknown;
	readonly retry?: RetryPolicy;
	readonly timeoutMs?: number;
	readonly commitAtOnce?: boolean;
}

/** The options of `s.step` and `s.tx`, after they were checked. */
export interface StepPlan {
	readonly type?: ResultType | undefined;
	/** Its second argument is the handle of the transaction, or a `SagaStep`. */
	readonly compensate?: ((result: unknown, handle: never) => unknown) | undefined;
	readonly compensationFor?: ((result: unknown) => StoredCompensation) | undefined;
	readonly retry?: RetryPolicy | undefined;
	readonly timeoutMs?: number | undefined;
	readonly commitAtOnce?: boolean | undefined;
}

export interface StepOptionsParts {
	/** The commands of the needed services: by the name in `needs`, and then by their own names. */
	readonly commandsByNeed: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
	readonly limits: Limits;
}

const ofTransactions = ['output', 'from', 'compensate', 'compensateWith', 'retry'];
const names: Readonly<Record<'tx' | 'step', readonly string[]>> = {
	tx: ofTransactions,
	step: [...ofTransactions, 'timeoutMs', 'commitAtOnce'],
};

interface GivenStep {
	readonly kind: keyof typeof names;
	readonly step: string;
	readonly codeDigest: () => number;
}

/** @throws {TypeError} An option is invalid. A misspelled `compensate` would leave the step in effect. */
export function planOf(
	{ kind, step, codeDigest }: GivenStep,
	options: GivenOptions,
	parts: StepOptionsParts,
): StepPlan {
	const { output: schema, compensate, compensateWith, retry, timeoutMs, commitAtOnce } = options;
	const type = { schema, upcasters: upcastersOf(options), codeDigest };
	const problem = problemOf(options, names[kind]) ?? problemOfUpcasters(type);
	if (problem !== undefined) throw new TypeError(`The step '${step}' did not run: ${problem}.`);
	const compensationFor =
		compensateWith &&
		((result: unknown) =>
			chosenCommand(step, (commands) => compensateWith(commands, result), parts));
	return { type, compensate, compensationFor, retry, timeoutMs, commitAtOnce };
}

function problemOf(options: GivenOptions, known: readonly string[]): string | undefined {
	const unknown = Object.keys(options).find((name) => !known.includes(name));
	if (unknown !== undefined)
		return `it has no option \`${unknown}\`; the nearest is \`${nearest(unknown, known)}\``;
	const { output, compensate, compensateWith, timeoutMs = 1 } = options;
	if (output !== undefined && output['~standard'] === undefined)
		return '`output` is not a Standard Schema';
	if (compensate !== undefined && compensateWith !== undefined)
		return 'it has both `compensate` and `compensateWith`';
	if (!(typeof timeoutMs === 'number' && timeoutMs >= 1 && timeoutMs <= longestRetryDelayMs))
		return `\`timeoutMs\` is ${timeoutMs}, but must be 1 ms to 24 hours`;
	return problemOfRetryPolicy(options.retry);
}

/** Runs the function of `compensateWith`, whose calls are described instead of made. */
function chosenCommand(
	step: string,
	choose: (commands: object) => unknown,
	{ commandsByNeed, limits }: StepOptionsParts,
): StoredCommand {
	const chosen: StoredCommand[] = [];
	const describing = (command: Operation) => (input: unknown) => {
		const subject = `The compensation of the step '${step}' cannot call ${command.address}`;
		const stored = storedInput(command, input, limits, subject);
		const { schemaVersion } = stored;
		chosen.push({ command: command.address, input: inputOf(stored), schemaVersion });
		return chosen.at(-1);
	};
	const returned = choose(
		boundMembers(commandsByNeed, (commands) => boundMembers(commands, describing)),
	);
	if (chosen.length === 1 && returned === chosen[0]) return returned as StoredCommand;
	throw new TypeError(
		`\`compensateWith\` of the step '${step}' must return exactly one command of its first argument, without \`await\`.`,
	);
}
