import { findSourceMap } from 'node:module';
import { readTag } from '../kernel/tagged-url.ts';
import type { Patches } from './patch.ts';
import { inside } from './run.ts';

/** The part of V8's call sites that is used here. */
interface Frame {
	getFileName(): string | null | undefined;
	getLineNumber(): number | null;
	getColumnNumber(): number | null;
	toString(): string;
}

const simulator = new URL('../', import.meta.url).href;
const OF_TESTS = /(?:\.test|\/testing-[^/]*)\.ts(?::|$)/;

/**
 * Removes frames of the simulator from stacks. Code may store or send them, and they would reveal
 * how many processes this thread has run before, so runs would differ.
 */
export function patchStacks(all: Patches): void {
	const usual = Error.stackTraceLimit;
	all.value(Error, 'stackTraceLimit', DEEP);
	all.value(Error, 'prepareStackTrace', (error: Error, frames: readonly Frame[]) => {
		const limit = Error.stackTraceLimit === DEEP ? usual : Error.stackTraceLimit;
		const seen = inside() === undefined ? frames : frames.filter(isOfProcess);
		const shown = seen.slice(0, limit).map((frame) => `    at ${textOf(frame)}`);
		return [headOf(error), ...shown].join('\n');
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

/** Formats a frame without its incarnation, and with the position in the source of a transformed module. */
function textOf(frame: Frame): string {
	const file = frame.getFileName() ?? '';
	const url = readTag(file)?.url ?? file;
	const text = String(frame).replace(file, () => url);
	if (!/^file:.*\.m?ts$/.test(url)) return text;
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
