import { findSourceMap } from 'node:module';
import { isTypeScript } from '@flotilla/loader';
import { rememberFullStack } from '../kernel/full-stack.ts';
import { readTag } from '../kernel/tagged-url.ts';
import type { Patches } from './patch.ts';
import { portablePath } from './portable-path.ts';
import { inside } from './run.ts';

/** The part of V8's call sites that is used here. */
interface Frame {
	getFileName(): string | null | undefined;
	getLineNumber(): number | null;
	getColumnNumber(): number | null;
	getEvalOrigin(): string | undefined;
	isEval(): boolean;
	toString(): string;
}

const simulator = new URL('../', import.meta.url).href;
/** The file that has compiled a function from text, as zod does. */
const EVAL_ORIGIN = /\(((?:file:|\/).*):\d+:\d+\)/;
const OF_TESTS = /(?:\.test|\/testing-[^/]*)\.ts(?::|$)/;

/**
 * Removes frames of the simulator, and the directories of this machine, from the stacks that a process reads. It may store
 * or send them, so a run would depend on earlier runs of the thread and on the checkout. Reports use `fullStackOf`.
 */
export function patchStacks(all: Patches): void {
	const usual = Error.stackTraceLimit;
	all.value(Error, 'stackTraceLimit', DEEP);
	all.value(Error, 'prepareStackTrace', (error: Error, frames: readonly Frame[]) => {
		const limit = Error.stackTraceLimit === DEEP ? usual : Error.stackTraceLimit;
		if (inside() === undefined) return headOf(error) + linesOf(frames.slice(0, limit));
		const shown = frames.filter(isOfProcess).slice(0, limit);
		const short = linesOf(shown, portablePath);
		rememberFullStack(error, short, linesOf(shown));
		return headOf(error) + short;
	});
}

/**
 * How many frames are captured. Awaiting functions come last, after the frames of the simulator,
 * which must not push them out.
 */
const DEEP = 60;

/** Returns the frames of the code that called a patched function, in Node's format. */
export function framesOfCaller(): readonly string[] {
	const { prepareStackTrace, stackTraceLimit } = Error;
	Error.prepareStackTrace = real;
	Error.stackTraceLimit = 30;
	try {
		const frames = new Error().stack?.split('\n').slice(1) ?? [];
		return frames.filter((frame) => !frame.includes(patches) || OF_TESTS.test(frame));
	} finally {
		Error.prepareStackTrace = prepareStackTrace;
		Error.stackTraceLimit = stackTraceLimit;
	}
}

const real = Error.prepareStackTrace;
const patches = new URL('./', import.meta.url).href;

/** Whether a frame belongs neither to Node nor to the simulator. */
function isOfProcess(frame: Frame): boolean {
	const file = frame.getFileName() ?? '';
	return !file.startsWith('node:') && (!file.startsWith(simulator) || OF_TESTS.test(file));
}

function linesOf(frames: readonly Frame[], nameOf = (url: string) => url): string {
	return frames.map((frame) => `\n    at ${textOf(frame, nameOf)}`).join('');
}

/** Formats a frame without its incarnation, and with the position in the source of a transformed module. */
function textOf(frame: Frame, nameOf: (url: string) => string): string {
	const file = frame.getFileName() ?? EVAL_ORIGIN.exec(frame.getEvalOrigin() ?? '')?.[1] ?? '';
	const url = readTag(file)?.url ?? file;
	const text = String(frame).replace(file, () => nameOf(url));
	if (frame.isEval() || !isTypeScript(url)) return text;
	const [line, column] = [frame.getLineNumber() ?? 0, frame.getColumnNumber() ?? 0];
	const entry = findSourceMap(file)?.findEntry(line - 1, column - 1);
	if (entry === undefined || !('originalLine' in entry)) return text;
	return text.replace(/\d+:\d+(?=\)?$)/, `${entry.originalLine + 1}:${entry.originalColumn + 1}`);
}

/** Returns the first lines of a stack like V8. Formatting the error may throw. */
function headOf(error: Error): string {
	try {
		return Error.prototype.toString.call(error);
	} catch {
		return 'Error';
	}
}
