import type { Finding } from './investigate.ts';
import { faultText, type Story, storyOf, withShortIds } from './story.ts';

/** The maximum number of messages in the text of a finding. */
const LINES = 40;

/**
 * Formats a finding for a terminal: the failure, the necessary faults, and the events.
 *
 * @param lineLength The maximum length of a line about one event. Default: 150.
 */
export function findingText(name: string, finding: Finding, lineLength = 150): string {
	const { seed, failure, faults } = finding;
	const { parts, about } = storyOf(finding, LINES);
	const only = about.length === 0 ? '' : `, of what mentions ${withShortIds(about.join(', '))}`;
	return [
		`${name}: ${failure.kind}: ${failure.name}`,
		`  ${failure.message.trimEnd().replaceAll('\n', '\n  ')}`,
		`  seed ${seed}, after ${Math.round(failure.atMs)} virtual ms`,
		'',
		`  ${takesText(finding)}`,
		...faults.map((fault) => `    ${stamp(fault.atMs)}  ${faultText(fault)}`),
		'',
		`  What happened${only}:`,
		...happenings(finding, parts).map((text) => shorten(text, lineLength)),
	].join('\n');
}

function takesText({ only, faults, faultsBefore }: Finding): string {
	const struck = count(faults.length, 'fault');
	if (only === undefined) return `It was not shrunk. ${struck} struck:`;
	if (faults.length === 0) return 'It takes no fault at all.';
	return `It takes ${struck} (of ${faultsBefore} that struck):`;
}

/** Formats messages, with the faults and logs between them. */
function happenings({ report, faults }: Finding, parts: Story['parts']): readonly string[] {
	const others = [
		...faults.map((fault) => ({ atMs: fault.atMs, text: `⚡ ${faultText(fault)}` })),
		...report.entries
			.filter(({ kind }) => SHOWN_KINDS.has(kind))
			.map(({ atMs, machine, kind, text }) => {
				const what = kind === 'start failed' ? `did not start: ${text}` : text;
				return { atMs, text: `${machine.padEnd(26)}  ${what}` };
			}),
	].sort((left, right) => left.atMs - right.atMs);
	if (parts.length === 0) {
		// Processes that fail to start send nothing, and log the same message each time.
		const different = new Map(others.map((one) => [one.text, one]));
		return [...different.values()].slice(-LINES).map(lineOf);
	}
	return parts.flatMap((part, index) => {
		const [firstMs, lastMs] = [part[0]?.sentAtMs ?? 0, part.at(-1)?.sentAtMs ?? 0];
		const between = others.filter(({ atMs }) => atMs >= firstMs && atMs <= lastMs);
		const messages = part.map(({ sentAtMs, from, to, text }) => ({
			atMs: sentAtMs,
			text: `${`${from} → ${to}`.padEnd(26)}  ${text}`,
		}));
		const shown = [...messages, ...between].sort((left, right) => left.atMs - right.atMs);
		return index === 0 ? shown.map(lineOf) : ['            …', ...shown.map(lineOf)];
	});
}

/** The kinds of trace entries, besides messages, that a finding shows. */
const SHOWN_KINDS: ReadonlySet<string> = new Set(['log', 'console', 'healed', 'start failed']);

function lineOf({ atMs, text }: { readonly atMs: number; readonly text: string }): string {
	return `    ${stamp(atMs)}  ${withShortIds(text)}`;
}

function shorten(text: string, length: number): string {
	const line = text.replaceAll('\n', ' ');
	return line.length <= length ? line : `${line.slice(0, length - 1)}…`;
}

function stamp(atMs: number): string {
	return `${atMs.toFixed(1).padStart(9)} ms`;
}

function count(number: number, noun: string): string {
	return `${number} ${noun}${number === 1 ? '' : 's'}`;
}
