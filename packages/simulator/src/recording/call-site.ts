import { isDeepStrictEqual } from 'node:util';
import { fullStackOf } from '../kernel/full-stack.ts';
import { sourceLineOf } from './vite-lines.ts';

/** The stack of a moment. V8 formats it on first use, and most are never used. */
export interface CallSite {
	readonly stack?: string;
	readonly binding?: BindingSite | undefined;
}

/** The calls of `db(t)` before a statement. Their stacks still have the functions that have returned a query without `await`. */
export interface BindingSite {
	readonly last: CallSite;
	/** The first of the calls that no statement separates from `last`. */
	readonly first: CallSite;
	/** Whether another statement has followed them already. */
	readonly isUsed: boolean;
}

/** A line in the code of the app. */
export interface SourceLine {
	/** A `file:` URL. */
	readonly url: string;
	/** From 1. */
	readonly line: number;
}

interface Frame extends SourceLine {
	readonly isInNamedFunction: boolean;
	/** Whether it is in a method of a class. */
	readonly isInMethod: boolean;
	/** Whether it is in a getter or a constructor, where a repository only gets its client. */
	readonly isSetup: boolean;
}

export function captureCallSite(binding?: BindingSite): CallSite {
	const site = { binding };
	Error.captureStackTrace(site, captureCallSite);
	return site;
}

/** Query libraries put many frames between a handler and its statement. */
const FRAMES_MAX = 100;

const FRAME =
	/(at (?:async |new |(?:[\w$]+\.)?get )?[\w$.#]+ \(|\(|at (?:async )?)(file:[^?\n]+?|\/[^?\n]+?)(?:\?[^:\n]*)?:(\d+):(\d+)\)?$/gm;

/** `packages/` in the repository of Flotilla, and `node_modules/` elsewhere. */
const packages = new URL('../../', import.meta.resolve('flotilla')).href;

/** Returns the lines of the app in a stack, from the inside out. It also takes an error. */
export function linesOf(site: CallSite | undefined): readonly Frame[] {
	const own = ownLinesOf(site);
	return site?.binding === undefined ? own : withBinding(own, site.binding);
}

function withBinding(
	own: readonly Frame[],
	{ first, last, isUsed }: BindingSite,
): readonly Frame[] {
	const [innermost] = own;
	const [earliest, latest] = [ownLinesOf(first), ownLinesOf(last)];
	const bound = latest.filter(({ isSetup }) => !isSetup);
	// Otherwise the last call may belong to another statement, as in `Promise.all`.
	const isOnlyCall = isDeepStrictEqual(earliest, latest);
	if (innermost === undefined)
		return isOnlyCall
			? bound
			: bound.filter((line) => earliest.some((one) => isSameLine(one, line)));
	const place = bound.findIndex((line) => isSameLine(line, innermost));
	if (place < 0 && isOnlyCall) return withCaller(own, bound);
	if (place < 0 || isUsed || !isOnlyCall) return own;
	// If a repository has awaited its query, a function that it calls only provides the client.
	const isInHandler = bound.slice(place).every(({ url }) => url === innermost.url);
	return bound.slice(isInHandler ? Math.max(0, place - 1) : place);
}

/** `return orders(t).save(order)` is in no stack of the method's statements. But it has just called `db(t)`. */
function withCaller(own: readonly Frame[], bound: readonly Frame[]): readonly Frame[] {
	const isOfRepository = ({ url, isInMethod }: Frame): boolean =>
		isInMethod || bound.every((line) => line.url !== url);
	return own.every(isOfRepository) ? [...own, ...bound] : own;
}

export function isSameLine(one: SourceLine, other: SourceLine): boolean {
	return one.url === other.url && one.line === other.line;
}

/** Like `linesOf`, without those that only a binding shows. */
export function ownLinesOf(site: CallSite | undefined): readonly Frame[] {
	const { stackTraceLimit } = Error;
	Error.stackTraceLimit = FRAMES_MAX;
	try {
		return [...fullStackOf(site).matchAll(FRAME)]
			.map(([, before = '', file = '', line, column]) => ({
				url: new URL(file, 'file:').href,
				line: sourceLineOf(file, Number(line), Number(column)),
				isInNamedFunction: before.endsWith(' ('),
				isInMethod: /^at (?:async )?(?!Object\.)[A-Z]\w*\.#?\w+ \($/.test(before),
				isSetup: /\b(?:get|new) [^(]/.test(before),
			}))
			.filter(({ url }) => isOfApp(url));
	} finally {
		Error.stackTraceLimit = stackTraceLimit;
	}
}

/** Lines this close belong to the same expression. */
const NEAR = 2;
/** The call of `tx` is usually this close above the statements of its callback. */
const FAR = 12;

/** Returns the innermost line of the app, and the line that has called its function if that is elsewhere. */
export function lineAndCallerOf(
	sites: readonly (CallSite | undefined)[],
	isShown: (line: SourceLine) => boolean = () => true,
): readonly SourceLine[] {
	const [line, ...outer] = sites.flatMap(linesOf).filter(isShown);
	if (line === undefined) return [];
	const above = line.isInNamedFunction ? NEAR : FAR;
	const caller = outer.find(
		({ url, line: number }) =>
			url !== line.url || number > line.line + NEAR || number < line.line - above,
	);
	return caller === undefined ? [line] : [line, caller];
}

export function isOfApp(url: string): boolean {
	if (url.includes('/node_modules/')) return false;
	return !url.startsWith(packages) || /\/templates\/|\/testing-|\.test\./.test(url);
}
