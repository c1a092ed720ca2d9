import { isDeclaredError } from 'flotilla';
import type { SqlRow } from 'flotilla/engine';
import { statementInWords } from '../database/statement-text.ts';
import { messageOf } from '../kernel/assertions.ts';
import { truncated } from '../kernel/truncated.ts';
import { type CallSite, lineAndCallerOf } from '../recording/call-site.ts';
import { type Recording, textOf } from '../recording/recording.ts';
import {
	type Action,
	type Ending,
	type HandlerRun,
	hasCommitted,
	isCompensation,
	isSuperseded,
	isWriteOfApp,
	type RecordedStatement,
	type RecordedTransaction,
	responseOf,
	statusOf,
	WAITS,
	writesOf,
} from '../recording/records.ts';
import { replaysOf } from '../recording/sagas.ts';
import type { SourceLocation, Sources } from '../recording/sources.ts';
import { callerText } from './caller-text.ts';
import type { Causes } from './causes.ts';
import { abridged, withColumnsFirst } from './library-sql.ts';
import { isTimeOfChange } from './word-lists.ts';

/** One line of the story of a finding. */
export interface StoryStep {
	/** Virtual time. */
	readonly atMs: number;
	/** `start` and `end` are those of a handler. An `action` is a call, an event, a job or a step. A `skip` moves all wall clocks ahead. */
	readonly kind: 'start' | 'statement' | 'action' | 'commit' | 'end' | 'stalled' | 'skip';
	/** Empty for a `skip`. */
	readonly machine: string;
	/** The other machine: the database of a statement, or the caller of a handler. */
	readonly peer?: string;
	/** `A`, `B`, …: the same for everything that one call of a client has caused. Empty for the platform. */
	readonly trace: string;
	readonly text: string;
	/** The rows of a statement, or the number of its changes. */
	readonly result?: string;
	readonly source?: SourceLocation;
	/** The line that has called the function of `source`, if that is elsewhere, as for a repository. */
	readonly caller?: SourceLocation;
}

/** The steps of a story, unless its most important handler alone has more. */
const STEPS_MAX = 60;
/** The statements of one transaction that a story shows, and the transactions and actions of one run, if a loop has made more. */
const LOOP_MAX = 10;
const TEXT_MAX = 400;

type Part = HandlerRun | RecordedTransaction;
type Step = Omit<StoryStep, 'trace'> & { readonly traceId: string; readonly order: number };

/** Turns causes into steps: first the handlers themselves with their callers, then the rest of their traces. */
export function storyOf(causes: Causes, recording: Recording, sources: Sources): StoryStep[] {
	if (causes.brokenCheck !== undefined) {
		const { site, ...step } = causes.brokenCheck;
		const source = sources.locate(site);
		return [{ ...step, kind: 'action', machine: 'scenario', trace: '', ...(source && { source }) }];
	}
	const writer = new StepWriter({
		platformWrites: causes.platformWrites,
		writes: causes.writes,
		updated: updatedColumns(causes, recording),
		replays: replaysOf(recording),
		sources,
	});
	const byTrace = Map.groupBy(recording.runs, ({ traceId }) => traceId);
	const byEvent = Map.groupBy(recording.projections.runs, ({ key }) => key);
	const traceOf = (part: Part): readonly Part[] => {
		if (!isRun(part)) return [];
		// A projection depends only on its event, which a rebuild applies again.
		const runs = part.projection
			? byEvent.get(part.key)?.filter(hasCommitted)
			: byTrace.get(part.traceId);
		return withoutRepetitions((runs ?? []).filter(({ startMs }) => startMs <= untilMs));
	};
	const { untilMs = Infinity } = causes;
	const [first, second, ...others] = causes.parts;
	const leading = [first, second].filter((part) => part !== undefined);
	// Without them, a saga that fails would seem to have left its steps in place.
	const withCompensations = (part: Part): readonly Part[] => [
		...withCauses(part),
		...(isRun(part) && part.kind === 'step' ? traceOf(part).filter(hasCompensated) : []),
	];
	const groups = [
		...leading.map(withCauses),
		...leading.map(traceOf),
		...others.map(withCompensations),
		...others.map(traceOf),
	];
	const shown = new Set<Part>();
	const steps: Step[] = [];
	for (const group of groups) {
		const fresh = group
			.map((part) => (isRun(part) && part.stream) || part)
			.filter((part) => !shown.has(part));
		const more = fresh.flatMap((part) => writer.stepsOf(part));
		if (shown.size > 0 && steps.length + more.length > STEPS_MAX) continue;
		for (const part of fresh) shown.add(part);
		steps.push(...more);
	}
	if (causes.stalled !== undefined) {
		const { run, atMs, text } = causes.stalled;
		steps.push({
			kind: 'stalled',
			atMs,
			machine: run.machine,
			traceId: run.traceId,
			text,
			order: Infinity,
		});
	}
	const ordered = withoutDuplicates(steps).sort(
		(left, right) => left.atMs - right.atMs || left.order - right.order,
	);
	const callOf = (traceId: string): string => byTrace.get(traceId)?.[0]?.key ?? traceId;
	return lettered(withSkips(ordered, recording), callOf);
}

/** A transaction of a side run may also be in the story by itself, or as that of its caller. */
function withoutDuplicates(steps: readonly Step[]): Step[] {
	const keyOf = (step: Step) =>
		step.kind === 'statement' || step.kind === 'commit' ? `${step.order} ${step.atMs}` : step;
	return [...Map.groupBy(steps, keyOf).values()].flatMap((same) => same.slice(0, 1));
}

/** The columns that explain a race: by table, those that the story updates, and then those that the app does. */
type UpdatedColumns = ReadonlyMap<string | undefined, ReadonlySet<string>>;

function updatedColumns({ parts }: Causes, { transactions }: Recording): UpdatedColumns {
	const own = parts.flatMap((part) => (isRun(part) ? part.transactions : part));
	const columns = new Map<string | undefined, Set<string>>();
	for (const { shape } of [...own, ...transactions].flatMap(writesOf)) {
		const ofTable = columns.getOrInsertComputed(shape.target, () => new Set());
		for (const column of shape.assigned) if (!isTimeOfChange(column)) ofTable.add(column);
	}
	return columns;
}

/** Virtual time does not include skips, so without them a job that was delayed by an hour would seem to run at once. */
function withSkips(steps: readonly Step[], { skips }: Recording): readonly Step[] {
	const all = skips.items;
	return steps.flatMap((step, index) => {
		const sinceMs = steps[index - 1]?.atMs ?? Infinity;
		const between = all.filter(({ atMs, ms }) => atMs >= sinceMs && atMs < step.atMs && ms > 0);
		const last = between.at(-1);
		if (last === undefined) return [step];
		const text = `all wall clocks skip ${durationText(between.reduce((sum, { ms }) => sum + ms, 0))} ahead`;
		return [{ kind: 'skip', atMs: last.atMs, machine: '', traceId: '', order: 0, text }, step];
	});
}

const UNITS_MS = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000 };

function durationText(ms: number): string {
	const [unit, unitMs] = Object.entries(UNITS_MS).find(([, one]) => ms >= one) ?? ['ms', 1];
	return `${Number((ms / unitMs).toFixed(1))} ${unit}`;
}

export function isRun(part: Part): part is HandlerRun {
	return 'traceId' in part;
}

function withCauses(part: Part): readonly Part[] {
	const origin = isRun(part) && originOf(part);
	return origin ? [part, ...withCauses(origin)] : [part];
}

function hasCompensated(part: Part): boolean {
	return isRun(part) && isCompensation(part) && hasCommitted(part);
}

function originOf({ cause, projection }: HandlerRun): HandlerRun | undefined {
	return cause?.run ?? projection?.emitter;
}

/** Keeps the first and the last attempt of each handler, and all that have committed. */
function withoutRepetitions(runs: readonly HandlerRun[]): readonly HandlerRun[] {
	return [...Map.groupBy(runs, ({ key }) => key).values()].flatMap((attempts) =>
		attempts.filter(
			(run, index) => index === 0 || index === attempts.length - 1 || hasCommitted(run),
		),
	);
}

/** @param callOf Gives the retries of a call the same letter, although each has its own trace. */
function lettered(steps: readonly Step[], callOf: (traceId: string) => string): StoryStep[] {
	const calls = [...new Set(steps.map(({ traceId }) => callOf(traceId)).filter((id) => id !== ''))];
	return steps.map(({ traceId, order: _, ...step }) => {
		const index = calls.indexOf(callOf(traceId));
		return { ...step, trace: index < 0 ? '' : String.fromCharCode(65 + (index % 26)) };
	});
}

const VERBS: Readonly<Record<Action['kind'], string>> = {
	call: 'calls ',
	emit: 'emits ',
	enqueue: 'enqueues ',
	'start saga': 'starts the saga ',
	step: '',
	wait: '',
	other: '',
	fetch: 'sends ',
};

interface StepWriterParts {
	readonly platformWrites: ReadonlySet<RecordedStatement>;
	readonly writes: Causes['writes'];
	readonly updated: UpdatedColumns;
	readonly replays: ReadonlySet<HandlerRun>;
	readonly sources: Sources;
}

class StepWriter {
	readonly #parts: StepWriterParts;

	constructor(parts: StepWriterParts) {
		this.#parts = parts;
	}

	stepsOf(part: Part): readonly Step[] {
		if (!isRun(part)) return this.#ofTransaction(part);
		const { kind, machine, traceId, transactions, actions, children = [], end } = part;
		// Its transaction has run the handler again, or a saga has taken over.
		const isRerun = kind === 'subscriber' || (kind === 'step' && isSuperseded(part));
		if ((isRerun && transactions.length === 0) || part.isDelegated) {
			return transactions.flatMap((transaction) => this.#ofTransaction(transaction));
		}
		const own = [...actions.filter((action) => action.kind !== 'step'), ...children];
		return [
			this.#ofStart(part),
			...firstAndLast(transactions).flatMap((transaction) => this.#ofTransaction(transaction)),
			...firstAndLast(own).map((action) => this.#ofAction(action)),
			...(end === undefined || isSilent(part, end) ? [] : [this.#ofEnd(part, end)]),
		].map((step) => ({ ...step, machine, traceId }));
	}

	#ofStart(run: HandlerRun): Step {
		const { name, input, principal, cause, machine, traceId, startMs } = run;
		const by = cause === undefined ? callerText(principal) : '';
		const saga = this.#parts.replays.has(run) ? 'replays the saga ' : 'saga ';
		return {
			kind: 'start',
			atMs: startMs,
			order: run.projection?.order ?? (run.kind === 'step' ? -1 : -2),
			machine,
			traceId,
			text: cut(`${run.isSaga ? saga : ''}${name} ${textOf(input)}`.trim() + by),
			...(run.kind !== 'step' &&
				run.kind !== 'background' && { peer: originOf(run)?.machine ?? 'client' }),
			...(run.kind === 'step' && this.#source(cause?.site)),
		};
	}

	#ofEnd({ name, machine, traceId, cause, kind }: HandlerRun, end: Ending): Step {
		const peer = cause === undefined ? 'client' : cause.kind === 'call' && cause.run.machine;
		const common = {
			kind: 'end',
			atMs: end.atMs,
			order: Number.MAX_VALUE,
			machine,
			traceId,
		} as const;
		const step = {
			...common,
			...(peer && kind !== 'subscriber' && kind !== 'background' && { peer }),
		};
		if ('result' in end)
			return { ...step, text: cut(`${name} returns ${textOf(end.result)}`.trim()) };
		const { error } = end;
		const reason = isDeclaredError(error) ? `'${error.code}'` : firstLineOf(error);
		return {
			...step,
			text: cut(`${name} fails with ${reason}`),
			...this.#source(error as CallSite),
		};
	}

	#ofAction(action: Action): Step {
		const { kind, target, input, options, run, site, order } = action;
		const atMs = shownMs(action);
		const text = cut([`${VERBS[kind]}${target}`, textOf(input), textOf(options)].join(' ').trim());
		const { machine, traceId } = run;
		const outcome = hasTimedOut(action) ? 'timed out' : outcomeOfRequest(action);
		const result = outcome !== undefined && { result: outcome };
		return {
			kind: 'action',
			atMs,
			order,
			machine,
			traceId,
			text,
			...result,
			...this.#source(site),
		};
	}

	#ofTransaction(transaction: RecordedTransaction): Step[] {
		const { database, machine, run, committedMs, statements } = transaction;
		const common = { machine, peer: `db-${database}`, traceId: run?.traceId ?? '' };
		const shown = statements.filter((one) => this.#isShown(one));
		const some = withoutLoops(withoutOtherRows(shown, this.#parts.writes));
		const dropped = rolledBackWriteOf(transaction);
		const steps = (dropped ? [dropped, ...some] : some).map((recorded): Step => {
			const { original, site, atMs, order } = recorded;
			const text = cut(original.isRaw ? abridged(recorded) : statementInWords(original, Infinity));
			const result =
				recorded === dropped
					? 'rolled back, not repeated'
					: resultOf(recorded, this.#parts.updated);
			const source = this.#source(site, transaction.site);
			return {
				...common,
				kind: 'statement',
				// The story has only the last run of a subscriber or a step.
				atMs: recorded === dropped ? Math.max(atMs, run?.startMs ?? 0) : shownMs(recorded),
				order,
				text,
				...(result && { result }),
				...source,
			};
		});
		const hasWritten =
			shown.some(({ shape }) => shape.target !== undefined) || transaction.actions.length > 0;
		if (committedMs === undefined || !hasWritten) return steps;
		return [
			...steps,
			{
				...common,
				kind: 'commit',
				atMs: committedMs,
				order: (statements.at(-1)?.order ?? 0) + 0.5,
				text: 'commit',
			},
		];
	}

	/** An aggregate keeps the data of the app in the log. */
	#isShown(recorded: RecordedStatement): boolean {
		const { shape, site } = recorded;
		if (!shape.isPlatform || this.#parts.platformWrites.has(recorded)) return true;
		return shape.target === 'flotilla_streams' && site !== undefined;
	}

	#source(...sites: readonly (CallSite | undefined)[]): Pick<StoryStep, 'source' | 'caller'> {
		const { sources } = this.#parts;
		const [source, caller] = sources.lineAndCallerOf(sites).map((line) => sources.locationOf(line));
		return { ...(source && { source }), ...(caller && { caller }) };
	}
}

/**
 * Leaves out the other writes of a loop that has written the rows of the failure, if it is long or that of a schedule. Those of a
 * short one belong together, and one of them may have gone to the wrong row.
 */
function withoutOtherRows(
	statements: readonly RecordedStatement[],
	relevant: Causes['writes'] = new Set(),
): readonly RecordedStatement[] {
	const run = statements[0]?.transaction.run;
	const isSweep = run?.kind === 'command' && run.input === undefined;
	const loops = writesByLine(statements).filter(
		(same) => (isSweep || same.length > LOOP_MAX) && same.some((one) => relevant.has(one)),
	);
	const others = new Set(loops.flat()).difference(relevant);
	return statements.filter((one) => !others.has(one));
}

function writesByLine(statements: readonly RecordedStatement[]): RecordedStatement[][] {
	const writes = Map.groupBy(
		statements.filter(isWriteOfApp),
		({ shape, site }) => `${lineAndCallerOf([site])[0]?.line} ${shape.text}`,
	);
	return [...writes.values()];
}

/** Also keeps the first write of each line and text: a long transaction need not be a loop. */
function withoutLoops(statements: readonly RecordedStatement[]): readonly RecordedStatement[] {
	const firstWrites = writesByLine(statements)
		.slice(0, LOOP_MAX)
		.map(([first]) => first);
	const kept = new Set([...firstAndLast(statements), ...firstWrites]);
	return statements.filter((one) => kept.has(one));
}

function firstAndLast<T>(items: readonly T[]): readonly T[] {
	if (items.length <= LOOP_MAX) return items;
	return [...items.slice(0, LOOP_MAX / 2), ...items.slice(-LOOP_MAX / 2)];
}

/**
 * A statement appears when the server ran it, so that a read follows the commit that it has seen. A handler need not wait
 * for its writes, so its later steps move with them, and none moves behind its failure.
 */
function shownMs({ atMs, order, transaction }: RecordedStatement | Action): number {
	const ran = transaction?.statements.findLast(
		(one) => one.order <= order && one.ranMs !== undefined,
	);
	const end = transaction?.committedMs === undefined ? transaction?.run?.end : undefined;
	return Math.max(atMs, Math.min(ran?.ranMs ?? 0, end?.atMs ?? Infinity));
}

/** The first write of an earlier run of the function, if the last one has none. Variables may have outlived it. */
function rolledBackWriteOf({
	before,
	statements,
	committedMs,
}: RecordedTransaction): RecordedStatement | undefined {
	return committedMs === undefined || statements.some(isWriteOfApp)
		? undefined
		: before?.find(isWriteOfApp);
}

function hasTimedOut({ target, end }: Action): boolean {
	return target === WAITS && end !== undefined && 'result' in end && end.result === undefined;
}

/** The commit says enough about the success of a subscriber or a step. */
function isSilent({ kind }: HandlerRun, end: Ending): boolean {
	return (kind === 'subscriber' || kind === 'step') && 'result' in end;
}

function resultOf(recorded: RecordedStatement, updated: UpdatedColumns): string | undefined {
	const { shape, rows: all = [], changes, error } = recorded;
	const first = shape.tables.flatMap((table) => [...(updated.get(table) ?? [])]);
	const rows = all.map((row) => withColumnsFirst(row, [...otherTenantIn(row, recorded), ...first]));
	if (error !== undefined) return cut(messageOf(error));
	if (rows.length > 0) return cut(textOf(rows.length === 1 ? rows[0] : rows));
	if (shape.target === undefined) return 'no rows';
	return changes === 0 ? 'changes nothing' : undefined;
}

/** The column of a row that names another tenant than that of the caller, if there is one. */
function otherTenantIn(row: SqlRow, { transaction }: RecordedStatement): readonly string[] {
	const tenant = transaction.run?.principal?.tenant;
	return Object.keys(row)
		.filter((column) => /^tenant(?:_?id)?$/i.test(column) && tenant && row[column] !== tenant)
		.map((column) => column.toLowerCase());
}

function cut(text: string): string {
	return truncated(text, TEXT_MAX);
}

/** The status of a request, unless a double has responded with a success. */
function outcomeOfRequest(action: Action): string | undefined {
	if (action.kind !== 'fetch' || action.end === undefined) return undefined;
	const response = responseOf(action);
	if (response === undefined) return 'fails';
	// An aimed fault has responded instead of the server.
	if (action.isGuessed && !action.isStopped) return `${statusOf(response)} (guessed)`;
	return response.ok ? undefined : String(statusOf(response));
}

/** The message of a schema may be a list of issues in JSON, whose first line is only a bracket. */
function firstLineOf(error: unknown): string {
	const message = messageOf(error);
	return /^[[{]\n/.test(message)
		? message.replaceAll(/\s+/g, ' ')
		: (message.split('\n', 1)[0] ?? '');
}
