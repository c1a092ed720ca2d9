import { type Failure, framesOf } from '../kernel/assertions.ts';
import { type CallSite, linesOf } from '../recording/call-site.ts';
import { type HandlerRun, YIELDS } from '../recording/records.ts';
import type { SourceLocation, Sources } from '../recording/sources.ts';
import type { Clues } from './causes.ts';

interface LineClues extends Pick<Clues, 'runs' | 'transactions' | 'brokenCheck'> {
	/** The stack of an error in the scenario, or at the start of a process. */
	readonly thrown?: CallSite | undefined;
	readonly appUrlOf: (machine: string) => string;
}

/** Gives a failure its line of the app. The error of a statement has the stack of the engine, which that line replaces. */
export function withSourceLine(failure: Failure, clues: LineClues, sources: Sources): Failure {
	const { runs = [], transactions = [], brokenCheck, thrown } = clues;
	if (failure.kind === 'stuck') return withLoop(failure, clues, sources);
	const check = sources.locate(brokenCheck?.site);
	if (check !== undefined) return withLine(failure, 'check', check);
	const origin = sources.locate(thrown);
	if (origin !== undefined) return withLine(failure, 'thrown', origin);
	const rejected = [...runs.flatMap((run) => run.transactions), ...transactions]
		.flatMap(({ statements }) => statements)
		.find(({ error }) => framesOf(error) !== '' && failure.message.endsWith(framesOf(error)));
	const source = rejected && sources.locate(rejected.site, rejected.transaction.site);
	if (rejected === undefined || source === undefined)
		return withoutPlatformStack(failure, clues, sources);
	const head = failure.message.slice(0, -framesOf(rejected.error).length);
	return withLine({ ...failure, message: head }, 'rejected', source);
}

/** Adds a line of the app to the message of a failure, and makes it its place. */
export function withLine(failure: Failure, role: string, { place, code }: SourceLocation): Failure {
	return { ...failure, message: `${failure.message}\n  ${role}  ${place}  ${code}`, place };
}

const FRAME = /\n +at .*/g;

const simulator = new URL('../', import.meta.url).href;

/** Ends a stack at the app. If it has no line of the app, the last statement or action of the handler is the nearest one. */
function withoutPlatformStack(failure: Failure, clues: LineClues, sources: Sources): Failure {
	const { kind, name, message } = failure;
	if (kind !== 'crash' && kind !== 'escape' && kind !== 'unhandled') return failure;
	const head = message.replace(/(?:\n +at .*)+$/, '');
	const frames: readonly string[] = message.slice(head.length).match(FRAME) ?? [];
	const isOfApp = (stack: string): boolean => linesOf({ stack }).length > 0;
	const inner = frames
		.slice(0, frames.findLastIndex(isOfApp) + 1)
		.filter((frame) => isOfApp(frame) || !frame.includes(simulator));
	const place = sources.locate({ stack: inner.join('') })?.place;
	if (place !== undefined) return { ...failure, message: head + inner.join(''), place };
	if (kind === 'unhandled') {
		const external = frames.filter(
			(frame) => !frame.includes(simulator) && !frame.includes('node:'),
		);
		return { ...failure, message: head + external.join('') };
	}
	if (kind !== 'crash') return failure;
	// An error without a code may be a bug of the platform or of a library, which only its stack locates. So may an escape.
	const text = / threw FLOTILLA_(?!SIM_ESCAPE)\w+$/.test(name) ? head : message;
	return withNearestLine({ ...failure, message: text }, clues, sources);
}

function withLoop(failure: Failure, clues: LineClues, sources: Sources): Failure {
	const names = [...new Set(clues.runs?.map(({ name }) => name))];
	if (names.length === 0) return failure;
	const message = `${failure.message}\nThe loop is probably in ${names.join(' or in ')}.`;
	const named = { ...failure, message };
	return names.length === 1 ? withNearestLine(named, clues, sources) : named;
}

/** Adds the last line that the failed run is known to have reached, or else the beginning of its handler. */
function withNearestLine(
	failure: Failure,
	{ runs: [run] = [], appUrlOf }: LineClues,
	sources: Sources,
): Failure {
	if (run === undefined) return failure;
	const last = lastLineOf(run, sources);
	if (last !== undefined) return withLine(failure, 'nearest', last);
	const handler = sources.findFunction(run.handler ?? run.subscriber, appUrlOf(run.machine));
	return handler ? withLine(failure, 'handler', sources.locationOf(handler)) : failure;
}

function lastLineOf(run: HandlerRun, sources: Sources): SourceLocation | undefined {
	const { transactions, actions, children = [], kind, cause } = run;
	const statements = transactions
		.flatMap((one) => one.statements)
		.filter(({ shape }) => !shape.isPlatform);
	const located = actions.filter(({ target }) => target !== YIELDS);
	const [last] = [...statements, ...located, ...children].sort(
		(left, right) => right.order - left.order,
	);
	const transaction = last?.transaction ?? transactions.at(-1);
	return sources.locate(
		run.pendingSite,
		last?.site,
		transaction?.site,
		kind === 'step' ? cause?.site : undefined,
	);
}
