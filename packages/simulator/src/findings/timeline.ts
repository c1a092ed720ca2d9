import { faults } from 'flotilla/internal';
import { keyOfFailure } from '../kernel/assertions.ts';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { TraceEntry } from '../kernel/trace.ts';
import { truncated } from '../kernel/truncated.ts';
import { callerText } from '../story/caller-text.ts';
import type { StoryStep } from '../story/story.ts';
import type { ScriptedCall } from '../workload/script/script.ts';
import type { Finding } from './investigate.ts';

/** A step of a story, or something that has happened around it. */
export interface Moment extends Omit<StoryStep, 'kind'> {
	readonly kind: StoryStep['kind'] | 'fault' | 'output';
}

const FAULTS_MAX = 12;
const CALLS_MAX = 16;
const OUTPUT_MAX = 6;
/** The length of a step. A value, an error or a line of output may have megabytes. */
const TEXT_MAX = 10_000;
/** The lines of output where no handler has run. */
const OUTPUT_ALONE_MAX = 30;

/** Returns the story of a finding in the order of time, with its faults and the output of its processes. */
export function timelineOf(finding: Finding): readonly Moment[] {
	const { report, failure } = finding;
	const steps = report.stories[keyOfFailure(failure)] ?? [];
	const moments: readonly Moment[] = [
		...steps,
		...faultsOf(finding, steps),
		...outputOf(finding, steps),
	];
	return moments
		.map((moment) => ({
			...moment,
			text: shown(moment.text),
			...(moment.result !== undefined && { result: shown(moment.result) }),
		}))
		.sort((left, right) => left.atMs - right.atMs);
}

function shown(text: string): string {
	return truncated(withShortIds(text), TEXT_MAX);
}

function faultsOf(finding: Finding, steps: readonly StoryStep[]): readonly Moment[] {
	const [firstMs = 0, lastMs = Infinity] = [steps[0]?.atMs, steps.at(-1)?.atMs];
	const machines = [...new Set(steps.map(({ machine }) => machine))].filter(Boolean);
	const namedIn = (text: string) =>
		machines.filter((machine) => text.split(/[^a-z0-9-]+/).includes(machine));
	const isNear = ({ atMs, text }: FaultRecord): boolean =>
		atMs >= firstMs && atMs <= lastMs && namedIn(text).length > 0;
	// Faults of single messages are too many to say much.
	const near = finding.faults.filter(
		(one) => isNear(one) && one.fault !== 'network.loss' && one.fault !== 'network.delay',
	);
	const struck = hasFewFaults(finding) ? finding.faults : near.slice(-FAULTS_MAX);
	const byHand = faultsByHandOf(finding)
		.filter(({ atMs }) => atMs <= lastMs)
		.slice(-FAULTS_MAX);
	return [...struck.map((one) => ({ atMs: one.atMs, text: faultText(one) })), ...byHand].map(
		({ atMs, text }) => {
			const named = namedIn(text);
			return {
				kind: 'fault',
				atMs,
				machine: named.length === 1 ? (named[0] as string) : '',
				trace: '',
				text,
			};
		},
	);
}

/** Whether it was shrunk far enough for a list of its faults. */
export function hasFewFaults({ faults: struck }: Finding): boolean {
	return struck.length <= FAULTS_MAX;
}

/** The faults that the scenario has injected. */
function faultsByHandOf({ report }: Finding): readonly { atMs: number; text: string }[] {
	return report.entries.filter(({ kind }) => kind === 'fault by hand');
}

function outputOf(finding: Finding, steps: readonly StoryStep[]): readonly Moment[] {
	const { report, failure, faults: struck } = finding;
	const stepsNear = ({ machine, atMs }: TraceEntry): readonly StoryStep[] =>
		steps.filter((step) => step.machine === machine && Math.abs(step.atMs - atMs) < 1);
	// The platform logs the end of each handler that fails.
	const repeatsEnd = (entry: TraceEntry): boolean =>
		/ outcome=\S+ duration_ms=/.test(entry.text) &&
		stepsNear(entry).some(({ kind }) => kind === 'end');
	// The platform takes skipped time for a wrong clock. The story has the skip itself.
	const hasJumped = struck.some(({ fault }) => fault === 'clock.jump');
	// Processes miss each other at every start. Without a fault, that explains no error in a line of the app.
	const mayBeOutage =
		failure.place === undefined || struck.length + faultsByHandOf(finding).length > 0;
	const output = report.entries
		.filter(({ text }) => mayBeOutage || !text.includes('an instance cannot be reached'))
		.filter(({ text }) => hasJumped || !text.includes('the clock of jobs has jumped'))
		.filter(({ kind }) => kind === 'log' || kind === 'console' || kind === 'start failed')
		.filter((entry) => steps.length === 0 || (stepsNear(entry).length > 0 && !repeatsEnd(entry)))
		.map(({ atMs, machine, kind, text }): Moment => {
			const line = kind === 'start failed' ? `did not start: ${text}` : text;
			return { kind: 'output', atMs, machine, trace: '', text: line };
		});
	// Processes that fail to start log the same message each time.
	const different = new Map(output.map((one) => [`${one.machine} ${one.text}`, one]));
	return [...different.values()].slice(steps.length === 0 ? -OUTPUT_ALONE_MAX : -OUTPUT_MAX);
}

/** UUIDs, ids of calls, and digests. */
const LONG_ID =
	/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{16,}(?:-[0-9a-f]{16,})*\b/gi;

/**
 * Shortens each id to its beginning and end. Ids of the same time (UUIDv7) or trace (calls) begin
 * alike, so the beginning alone would not distinguish them.
 */
export function withShortIds(text: string): string {
	return text.replaceAll(LONG_ID, (id) => `${id.slice(0, 8)}…${id.slice(-4)}`);
}

/** Describes a fault. The text of some faults only says where they struck. */
export function faultText({ fault, text }: FaultRecord): string {
	return text.includes(' ') ? `${fault}: ${text}` : `${fault}: ${text}: ${faults[fault]}`;
}

/** Says which faults a finding needs. */
export function takesText(finding: Finding): string {
	const { only, faults: struck, faultsBefore } = finding;
	if (finding.counterexample) return 'It happens in one process, without any other fault.';
	const count = `${struck.length} fault${struck.length === 1 ? '' : 's'}`;
	if (!hasFewFaults(finding))
		return `It was not shrunk below ${count}. Any that struck the machines of its story are marked there.${adviceOf(finding)}`;
	if (only === undefined) return `It was not shrunk. ${count} struck:`;
	if (struck.length > 0) return `It takes ${count} (of ${faultsBefore} that struck):`;
	const hasOwn = faultsByHandOf(finding).length > 0;
	return hasOwn ? 'It takes no fault besides those of the scenario.' : 'It takes no fault at all.';
}

/** Says which calls of a generated workload suffice for a finding, with the ids of its story; `undefined` if that is unknown. */
export function callsOf(
	finding: Finding,
):
	| { readonly heading: string; readonly listed: readonly Pick<Moment, 'atMs' | 'text'>[] }
	| undefined {
	const sent = finding.calls && finding.report.script?.calls;
	if (sent === undefined) return undefined;
	if (sent.length === 0) return { heading: 'It takes no generated call.', listed: [] };
	if (sent.length > CALLS_MAX)
		return {
			heading: `${sent.length} calls reproduce it.${adviceOf(finding)}`,
			listed: [],
		};
	const listed = sent.map((call) => ({ atMs: call.startMs, text: callText(call, sent) }));
	return {
		heading: sent.length === 1 ? '1 call reproduces it:' : `${sent.length} calls reproduce it:`,
		listed,
	};
}

function adviceOf({ isCutShort }: Finding): string {
	return isCutShort ? ' A higher --shrink-attempts may remove more.' : '';
}

function callText(call: ScriptedCall, all: readonly ScriptedCall[]): string {
	const { operation, input, principal, idempotencyKey } = call;
	const first = all.find((one) => one.idempotencyKey === idempotencyKey) ?? call;
	const key = first === call ? '' : `, with the key of the call at ${first.startMs.toFixed(1)} ms`;
	const text = `${operation} ${JSON.stringify(input) ?? ''}`.trim();
	return withShortIds(text + callerText(principal)) + key + pauseText(call, all);
}

function pauseText({ preempts }: ScriptedCall, all: readonly ScriptedCall[]): string {
	if (preempts === undefined) return '';
	const paused = preempts.handler ?? all.find(({ id }) => id === preempts.call)?.operation;
	return `, while ${paused} is paused before a ${preempts.before}`;
}
