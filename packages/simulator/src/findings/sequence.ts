import { truncated } from '../kernel/truncated.ts';

/** An arrow or a note in a sequence diagram. */
export type SequenceStep =
	| {
			readonly kind: 'message';
			readonly atMs: number;
			readonly from: string;
			readonly to: string;
			readonly text: string;
			/** Whether the message is a reply, which has a dashed arrow. Default: `false`. */
			readonly isResponse?: boolean;
	  }
	| {
			readonly kind: 'note';
			readonly atMs: number;
			/** The machines that the note spans; all if empty. */
			readonly over: readonly string[];
			readonly text: string;
			readonly tone: 'remark' | 'fault' | 'failure';
	  };

/** A sequence diagram: the messages between machines in order of time. */
export interface Sequence {
	readonly title: string;
	/** The machines from left to right. */
	readonly machines: readonly string[];
	readonly steps: readonly SequenceStep[];
}

/** The maximum length of a line in a diagram. */
const LINE_LENGTH = 96;
/** The maximum number of lines of a failure. Everything else has one line. */
const FAILURE_LINES = 8;

/** Formats a diagram in Mermaid's language, which many Markdown renderers support. */
export function toMermaid({ machines, steps }: Sequence): string {
	const lines = ['sequenceDiagram'];
	const idOf = new Map(machines.map((machine, index) => [machine, `m${index}`]));
	for (const machine of machines) lines.push(`    participant ${idOf.get(machine)} as ${machine}`);
	for (const step of steps) {
		const text = `${stamp(step.atMs)} ${mermaidText(step.text)}`;
		if (step.kind === 'message') {
			const arrow = step.isResponse ? '-->>' : '->>';
			lines.push(`    ${idOf.get(step.from)}${arrow}${idOf.get(step.to)}: ${text}`);
		} else {
			const over = step.over.length > 0 ? step.over : machines;
			const ends = [...new Set([over[0], over.at(-1)])].map((machine) => idOf.get(machine ?? ''));
			const mark = { remark: '', fault: '⚡ ', failure: '✗ ' }[step.tone];
			lines.push(`    Note over ${ends.join(',')}: ${mark}${text}`);
		}
	}
	return `${lines.join('\n')}\n`;
}

/** Removes characters that end a line or statement of Mermaid, or begin an entity. */
function mermaidText(text: string): string {
	const line = shorten(text).replaceAll(/\p{Cc}/gu, '\ufffd');
	return line.replaceAll(/[;#<>]/g, (mark) => `#${mark.charCodeAt(0)};`);
}

/** Returns the lines of a step, each short enough for a picture. */
export function linesOf(step: SequenceStep): readonly string[] {
	if (step.kind === 'message' || step.tone !== 'failure') {
		return [shorten(step.text.replaceAll('\n', ' '))];
	}
	const lines = step.text.split('\n').filter((line) => line.trim() !== '');
	return lines.slice(0, FAILURE_LINES).map((line) => shorten(line, 'keep indentation'));
}

export function stamp(atMs: number): string {
	return `${atMs.toFixed(1)} ms`;
}

function shorten(text: string, indentation?: 'keep indentation'): string {
	const line = indentation ? text.trimEnd() : text.replaceAll(/\s+/g, ' ').trim();
	return truncated(line, LINE_LENGTH);
}
