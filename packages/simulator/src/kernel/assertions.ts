import { inspect, stripVTControlCharacters } from 'node:util';
import type { Sql } from 'flotilla';
import { differenceText, inspectRows, isDifference } from './difference.ts';
import { fullStackOf } from './full-stack.ts';

/** A failure of a run. */
export interface Failure {
	readonly kind: FailureKind;
	/**
	 * The name of the assertion or of the error. Failures with the same kind and name are the same.
	 */
	readonly name: string;
	readonly message: string;
	/** Virtual time. */
	readonly atMs: number;
	/** The line of the app that has thrown, or that a built-in check suspects, such as `src/orders.ts:42`. */
	readonly place?: string;
}

/** The kinds of failures. */
export type FailureKind =
	/** An `always` was violated. */
	| 'always'
	/** An `eventually` did not hold after the end of the faults. */
	| 'eventually'
	/** The scenario threw an error. */
	| 'scenario'
	/** The scenario or the start did not end although all faults had ended. */
	| 'no progress'
	/** A handler threw an undeclared error that no fault explains. */
	| 'crash'
	/** Requests have had an outcome that the same code does not give them one at a time. */
	| 'anomaly'
	/** A process threw an error that nothing caught. */
	| 'unhandled'
	/** Code tried to use the real world. */
	| 'escape'
	/** An event did not end, or virtual time did not advance. */
	| 'stuck'
	/** A pattern that is usually a bug. It fails nothing. */
	| 'warning';

/** The end of the name of a failure whose check has a mistake, and so says nothing about the app. */
export const COULD_NOT_RUN = 'could not run';

/** Equal for failures that are the same, although the numbers in their messages may differ. */
export function keyOfFailure({ kind, name }: Failure): string {
	return `${kind}: ${name}`;
}

/** Reads the committed data of a service. Each row is an object by column, with the names of the database: `paid_cents`, not `paidCents`. */
export type ReadRows = (
	strings: TemplateStringsArray,
	...values: readonly (string | number | null | Sql)[]
) => readonly Readonly<Record<string, unknown>>[];

/** Whether a condition holds, or the rows that violate it. A check that asserts returns nothing. */
// biome-ignore lint/suspicious/noConfusingVoidType: the functions of `node:assert` return `void`.
export type CheckResult = boolean | readonly unknown[] | void;

/** Evaluates a synchronous check. Returns a description of the violation, if there is one. */
export function violationOf(check: () => unknown): string | undefined {
	try {
		const result = check();
		if (isPromise(result)) {
			result.then(undefined, () => {});
			return 'it is asynchronous: what must always hold is looked at in one moment';
		}
		return violationIn(result);
	} catch (error) {
		return messageOf(error);
	}
}

const OFFENDERS_SHOWN = 3;

/** A check fails by returning `false`, or the rows that violate it. So does one whose result has no meaning. */
export function violationIn(result: unknown): string | undefined {
	if (result === false) return 'it was false';
	if (result === true || isOfPassedAssertion(result)) return undefined;
	if (!Array.isArray(result)) {
		const shown = inspectRows(result, { depth: 0, breakLength: Infinity });
		return `The check returned ${shown}. Return a boolean or a list of offending rows: use \`some\` or \`filter\` instead of \`find\`.`;
	}
	const offenders = result.filter((one) => !isOfPassedAssertion(one));
	if (offenders.length === 0) return undefined;
	const lines = offenders.slice(0, OFFENDERS_SHOWN).map((one) => inspected(one, inspectRows));
	const others = offenders.length - lines.length;
	return ['It is violated by:', ...lines, ...(others > 0 ? [`and ${others} more`] : [])].join('\n');
}

/** `node:assert` returns nothing. The matchers of Vitest and chai return their assertion, which unlike a row has methods. */
function isOfPassedAssertion(value: unknown): boolean {
	if (typeof value !== 'object' || value === null) return value === undefined;
	return Object.hasOwn(value, '__flags') && typeof Reflect.get(value, 'assert') === 'function';
}

export function isPromise(value: unknown): value is Promise<unknown> {
	return typeof (value as Partial<Promise<unknown>> | null | undefined)?.then === 'function';
}

/**
 * Returns the part of an error that is the same for every seed: its first line, without numbers and
 * ids. The version in `orders@1` stays.
 */
export function nameOf(error: unknown): string {
	const [first = ''] = messageOf(error).split('\n', 1);
	const name = first.replaceAll(
		/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<![@\d])\d+(?:\.\d+)?/gi,
		'…',
	);
	return name.length <= NAME_LENGTH ? name : `${name.slice(0, NAME_LENGTH)}…`;
}

const NAME_LENGTH = 120;

/** Describes an error. Any value may be thrown, even one that throws when it is formatted. */
export function messageOf(error: unknown): string {
	try {
		return stripVTControlCharacters(describe(error));
	} catch {
		return 'something that cannot be shown';
	}
}

function describe(error: unknown): string {
	if (!(error instanceof Object)) return error === null ? 'null' : inspected(error);
	if (!('message' in error)) return inspected(error);
	const { code } = error as { readonly code?: unknown };
	const text = isDifference(error) ? differenceText(error) : String(error.message);
	return typeof code === 'string' && !text.includes(code) ? `${code}: ${text}` : text;
}

function inspected(value: unknown, show: typeof inspectRows = inspect): string {
	return typeof value === 'string' ? value : show(value, { depth: 2, breakLength: Infinity });
}

/** Returns the lines of an error's stack below its message; empty if there are none. */
export function framesOf(error: unknown): string {
	try {
		const stack = fullStackOf(error);
		const first = stack.indexOf('\n    at ');
		return first < 0 ? '' : stack.slice(first);
	} catch {
		return '';
	}
}

/** The hint for an operation that has crashed. It explains more than the errors of other calls, however many runs have only those. */
export const CRASH_HINT = 'it crashed. Fix that finding first';

/** Adds a line to the message of a failure. The stack of a crash stays at the end. */
export function withRemedy(message: string, remedy: string): string {
	return message.replace(/(?=\n +at )|$/, () => `\n${remedy}`);
}
