import { isDismissed } from '../checks/dismissals.ts';
import type { CheckName, SuspectLine, Suspicion } from '../checks/suspicion.ts';
import { failureOf } from '../checks/verdicts.ts';
import { runOutside } from '../kernel/kernel.ts';
import { truncated } from '../kernel/truncated.ts';
import type { CallSite } from '../recording/call-site.ts';
import { textOf } from '../recording/recording.ts';
import {
	callersOf,
	type HandlerRun,
	isWriteOfApp,
	outermostOf,
	type RecordedTransaction,
} from '../recording/records.ts';
import type { Sources } from '../recording/sources.ts';
import { callerText } from '../story/caller-text.ts';
import { linked } from '../workload/script/links.ts';
import type { Proof } from './comparison.ts';
import {
	isCall,
	nameOfRequest,
	type ReferenceCall,
	type ReferenceRequest,
} from './counterexample.ts';
import type { Difference } from './difference.ts';
import type { Step } from './dispatcher.ts';
import { fieldsOf } from './facts.ts';
import type { Execution, Reply, Schedule, State } from './reference-run.ts';
import { columnsOf, type RowChange } from './tables.ts';

/** A proven difference that a caller can see. */
export interface Anomaly extends Proof {
	readonly requests: readonly ReferenceRequest[];
	/** All calls that were made to see it. */
	readonly probes: readonly ReferenceCall[];
}

interface Wording {
	name(run: HandlerRun): string;
	/** A comment may name any of them. Advice names the first. */
	readonly checks: readonly [CheckName, ...CheckName[]];
	readonly summary: string;
	readonly remedy: string;
}

const WORDINGS: Readonly<Record<Difference['kind'], Wording>> = {
	'stale read': {
		name: ({ name }) => `race in ${name}`,
		checks: ['lost-update'],
		summary: 'A handler has acted on a stale read. It does this at no moment when it runs alone.',
		remedy: 'Read inside the `tx` that writes, or repeat the condition in the write.',
	},
	'late step': {
		name: ({ name }) => `race in ${name}`,
		checks: ['event-order', 'lost-update', 'ignored-condition'],
		summary: 'Two requests have ended as they do in no serial order.',
		remedy:
			'Let the late handler check that its row is still as it expects, or change it by an amount. If the order of two events matters, give them the same key.',
	},
	overtaken: {
		name: ({ name }) => `race in ${name}`,
		checks: ['event-order', 'lost-update', 'ignored-condition'],
		summary: 'One request has another effect if a part of its work overtakes another part.',
		remedy:
			'If the order of two events matters, give them the same key. Otherwise let each handler work in either order.',
	},
	crash: {
		name: nameOfCrash,
		checks: ['repeated-effect', 'partial-effect', 'nondeterministic-saga'],
		summary: 'After a crash and a retry, a request has ended as it does not without them.',
		remedy:
			'Commit all effects in one `tx`, or use a job or a saga. Derive ids from `commandId`. Declare `idempotent` only if a second run changes nothing.',
	},
	'cut short': {
		name: nameOfCrash,
		checks: ['partial-effect', 'repeated-effect'],
		summary:
			'A crash after a commit has ended a handler. Its retry gets the recorded response, so the rest never runs.',
		remedy: 'Enqueue a job or emit an event in the transaction.',
	},
	'new key': {
		name: nameOfCrash,
		checks: ['repeated-effect'],
		summary:
			'After a crash, a retry has sent a request under another idempotency key. So it takes effect twice.',
		remedy: 'Use `commandId`, or the `idempotencyKey` of the step.',
	},
	rerun: {
		name: ({ name }) => `a retried transaction changes the effect of ${name}`,
		checks: ['impure-transaction'],
		summary:
			'A transaction has another effect if its function runs again, as it does after a conflict.',
		remedy: 'Change no variable of the handler inside `tx`. Return the values instead.',
	},
	leftover: {
		name: ({ name }) => `${name} is rejected, but leaves changes`,
		checks: ['partial-effect'],
		summary: 'A rejected command has not restored a row that it had changed.',
		remedy: 'Give the step a compensation that undoes all of it.',
	},
	memory: {
		name: ({ name }) => `${name} responds differently after a restart`,
		checks: ['stale-cache'],
		summary:
			'Two days after the last call, a process responds unlike a new one with the same data.',
		remedy: 'Keep the state in the database, or let the cache expire.',
	},
	'other instance': {
		name: ({ name }) => `${name} misses the work of another instance`,
		checks: ['stale-cache'],
		summary:
			'This instance has served the query between the calls of another. Two days later, it responds unlike a new one.',
		remedy: 'Each instance has its own memory. Read from the database, or let the cache expire.',
	},
};

const LETTERS = 'AB';
const ROWS_SHOWN = 12;
const SETUP_SHOWN = 12;
const VALUE_MAX = 300;

/** The same for every seed. */
export function nameOfDifference({ kind, run }: Difference): string {
	return WORDINGS[kind].name(run);
}

function nameOfCrash(run: HandlerRun): string {
	return `a crash changes the effect of ${outermostOf(run).name}`;
}

/** Whether a comment at a line of the blamed handler gives a reason. */
export function isDismissedAnomaly(difference: Difference, sources: Sources): boolean {
	const { execution, references, action } = difference;
	// The lost part of a handler has run only in the reference.
	const { run } = action ?? difference;
	const runs = [...execution.runs, ...((action && references[0]?.runs) ?? [])];
	const own = runs.filter((one) => callersOf(one).some(({ name }) => name === run.name));
	const sites = own.flatMap(({ transactions, actions }) => [
		...transactions.flatMap(sitesOf),
		...actions.map(({ site }) => site),
	]);
	const lines = [...linesOf(difference, sources), { role: '', sites, isOwn: true }];
	return WORDINGS[difference.kind].checks.some((check) =>
		runOutside(() => isDismissed({ ...suspicionOf(difference, sources), check, lines }, sources)),
	);
}

/** Describes the calls, their schedule, and how its outcome differs. */
export function messageOfAnomaly(
	{ difference, witnesses, requests, cause }: Anomaly,
	{ setup, outputs }: { readonly setup: readonly ReferenceRequest[] } & Pick<State, 'outputs'>,
	sources: Sources,
): string {
	const { execution, references, fields, kind } = difference;
	const shown = references.filter(({ schedule }) => schedule.kind === 'serial');
	// This run may have generated other ids than the one that has saved the calls.
	const requestText = (one: ReferenceRequest): string =>
		isCall(one) ? callText({ ...one, ...linked(one, outputs) }) : nameOfRequest(one);
	const hidden = setup.length - SETUP_SHOWN;
	const earlier = [
		...(hidden > 0 ? [`${hidden} earlier requests, which the saved finding lists`] : []),
		...setup.slice(-SETUP_SHOWN).map(requestText),
	];
	return runOutside(() => {
		const summary = [
			WORDINGS[kind].summary,
			...section('First, one at a time:', earlier),
			...section(
				'Requests:',
				requests.map((one, number) => `${LETTERS[number]}  ${requestText(one)}`),
			),
			...section('Schedule:', requests.length === 0 ? [] : scheduleLines(execution, sources)),
			...section('Outcome:', requests.length === 0 ? [] : outcomeLines(execution, fields)),
			...shown.flatMap((one) =>
				section(`But ${orderText(one.schedule)}:`, outcomeLines(one, fields)),
			),
			...section('Two days later:', cause ? [requestText(cause)] : []),
			...witnesses.flatMap(({ call, reply, expected }) =>
				section(`Afterwards, ${requestText(call)}`, [
					replyText(reply),
					`but otherwise ${replyText(expected)}`,
				]),
			),
			...(linesOf(difference, sources).length > 0 ? ['Cause:'] : []),
		].join('\n');
		return failureOf({ ...suspicionOf(difference, sources), summary }, sources).message;
	});
}

function suspicionOf(difference: Difference, sources: Sources): Suspicion {
	const { checks, summary, remedy } = WORDINGS[difference.kind];
	const [name, lines] = [nameOfDifference(difference), linesOf(difference, sources)];
	return { check: checks[0], name, summary, lines, remedy, runs: [difference.run], atMs: 0 };
}

function linesOf(
	{ kind, run, execution, fields, action }: Difference,
	sources: Sources,
): readonly SuspectLine[] {
	if (action !== undefined)
		return [{ role: kind === 'new key' ? 'sent' : 'lost', sites: [action.site], isOwn: true }];
	const writes = (step: Step): boolean =>
		fieldsOf(step.changes).some((one) => fields.includes(one));
	const own = execution.steps.filter((step) => callersOf(step.run).includes(run));
	const [first] = own;
	// The step of a saga is where its compensation belongs.
	const step = own.find((one) => one.run === run && writes(one)) ?? own.find(writes);
	const cause = step && callersOf(step.run).find((one) => one.kind === 'step')?.cause;
	if (kind === 'leftover' && cause)
		return [{ role: 'not undone', sites: [cause.site], isOwn: true }];
	const written = step ?? own.findLast(({ hasEffect }) => hasEffect) ?? own.at(-1);
	const read = kind === 'stale read' && first !== written ? first : undefined;
	const lines = [
		...(read ? [{ role: 'read', sites: read.transactions.flatMap(sitesOf), isOwn: true }] : []),
		...(written
			? [{ role: written.hasEffect ? 'written' : 'in', sites: sitesOfStep(written), isOwn: true }]
			: []),
	];
	return lines.length > 0 ? lines : definitionOf(run, sources);
}

/** A handler that responds from memory has no statement. */
function definitionOf(
	{ handler, subscriber }: HandlerRun,
	sources: Sources,
): readonly SuspectLine[] {
	const line = sources.findHandler(handler ?? subscriber);
	if (line === undefined) return [];
	return [{ role: 'in', sites: [{ stack: `\n    at ${line.url}:${line.line}:1` }], isOwn: true }];
}

function sitesOf({ statements, site }: RecordedTransaction): readonly (CallSite | undefined)[] {
	return [...statements.map((one) => one.site), site];
}

/** Its writes first. */
function sitesOfStep({ transactions }: Step): readonly (CallSite | undefined)[] {
	const writes = transactions.flatMap(({ statements }) => statements.filter(isWriteOfApp));
	const [first] = writes.toSorted(
		(left, right) => Number(right.changes !== 0) - Number(left.changes !== 0),
	);
	return first ? [first.site] : transactions.flatMap(sitesOf);
}

function scheduleLines(
	{ steps, schedule, resumedAt, thrown }: Execution,
	sources: Sources,
): readonly string[] {
	const places = steps.map((step) => sources.locate(...sitesOfStep(step))?.place ?? '');
	const width = Math.max(0, ...places.map(({ length }) => length));
	const lines = steps.map(({ request, run, hasEffect, transactions }, index) => {
		const verb = hasEffect ? 'commits' : transactions[0]?.isSnapshot ? 'reads' : 'changes nothing';
		return `${LETTERS[request]}  ${places[index]?.padEnd(width)}  ${run.name} ${verb}`;
	});
	if (schedule.kind === 'crash')
		lines.splice(resumedAt, 0, 'The process crashes, and another one starts.');
	if (schedule.kind === 'postponed' && resumedAt < lines.length)
		lines[resumedAt] += ', later than usual';
	if (schedule.kind === 'rerun') lines.push('The function of each transaction has run twice.');
	if (schedule.kind === 'preempted' && schedule.steps === 0)
		lines.unshift(
			`${LETTERS[schedule.first]}  The timer fires, and its work can no longer be cancelled.`,
		);
	return thrown?.message ? [...lines, thrown.message.split('\n', 1)[0] as string] : lines;
}

function outcomeLines(
	{ replies, changes, schedule, thrown, sent }: Execution,
	fields: readonly string[],
): readonly string[] {
	if (thrown) return [];
	const ran = schedule.kind === 'serial' ? schedule.order : [...replies.keys()];
	const differing = changes.filter(
		(change) =>
			fields.length === 0 ||
			fields.includes(change.table) ||
			fieldsOf([change]).some((one) => fields.includes(one)),
	);
	return [
		...ran.map((number) => `${LETTERS[number]} ${replyText(replies[number] as Reply)}`),
		...sent
			.slice(0, ROWS_SHOWN)
			.map(
				({ request, action }) => `${LETTERS[request]} sends ${truncated(action.target, VALUE_MAX)}`,
			),
		...(differing.length > 0
			? differing.slice(0, ROWS_SHOWN).map(changeText)
			: ['These rows stay as they were.']),
		...(differing.length > ROWS_SHOWN ? [`and ${differing.length - ROWS_SHOWN} more rows`] : []),
	];
}

function changeText(change: RowChange): string {
	const { table, key, before, after } = change;
	if (!before || !after)
		return `${table}: ${after ? 'gains' : 'loses'} ${valueText(after ?? before)}`;
	const columns = columnsOf(change).map(
		(name) => `${name} ${valueText(before[name])} → ${valueText(after[name])}`,
	);
	return `${table} ${key}: ${columns.join(', ')}`;
}

function orderText(schedule: Schedule): string {
	const letters = schedule.kind === 'serial' ? schedule.order.map((number) => LETTERS[number]) : [];
	if (letters.length === 0) return 'without A';
	return letters.length === 1 ? `${letters[0]} alone` : letters.join(', then ');
}

function callText(request: ReferenceCall): string {
	return `${request.operation} ${valueText(request.input)}`.trim() + callerText(request.principal);
}

function replyText({ status, code, value }: Reply): string {
	if (code !== undefined) return `${status} with '${code}'`;
	return value === undefined ? status : `${status} with ${valueText(value)}`;
}

function valueText(value: unknown): string {
	return truncated(textOf(value), VALUE_MAX);
}

function section(heading: string, lines: readonly string[]): readonly string[] {
	return lines.length === 0 ? [] : [heading, ...lines.map((line) => `  ${line}`)];
}
