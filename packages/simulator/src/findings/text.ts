import { basename } from 'node:path';
import {
	afterPhrase,
	codeOf,
	contentAt,
	indexOnLevel,
	isSyntax,
	nameAt,
} from 'flotilla/internal/sql';
import type { Finding } from './investigate.ts';
import {
	callsOf,
	faultText,
	hasFewFaults,
	type Moment,
	takesText,
	timelineOf,
} from './timeline.ts';

/** The room that the text of a step keeps in a narrow terminal. */
const TEXT_MIN = 50;

/** A terminal can open only a whole path, but a longer one would leave no room for the text. */
const PLACE_MAX = 44;

const MESSAGE_LINE_MAX = 1_000;

/** The share of a shortened line that its end keeps. */
const END_SHARE = 0.45;
/** A shorter end says nothing. */
const END_MIN = 10;

/** The name of an operation or an event before its input. */
const BEFORE_INPUT = /^[^{"]*@\d+\/\w+[^{"]*(?= \{)/;

const MARKS: Readonly<Record<Moment['kind'], string>> = {
	start: '▶ ',
	end: '◀ ',
	statement: '  ',
	action: '  ',
	commit: '  ',
	output: '  ',
	fault: '⚡ ',
	stalled: '… ',
	skip: '» ',
};

/**
 * Formats a finding for a terminal: the failure, the necessary faults, and its story.
 *
 * @param lineLength The maximum length of a line about one event. Default: 150.
 */
export function findingText(name: string, finding: Finding, lineLength = 150): string {
	const { seed, failure, faults } = finding;
	const timeline = timelineOf(finding);
	const listed = hasFewFaults(finding) ? faults : [];
	return [
		`${name}: ${failure.kind}: ${failure.name}`,
		`  ${shortMessageOf(finding).replaceAll('\n', '\n  ')}`,
		finding.counterexample
			? `  seed ${seed}`
			: `  seed ${seed}, after ${Math.round(failure.atMs)} virtual ms`,
		'',
		...callLinesOf(finding, lineLength),
		`  ${takesText(finding)}`,
		...listed.map((fault) => `  ${stamp(fault.atMs)}  ${faultText(fault)}`),
		...(timeline.length === 0 ? [] : ['', '  What happened:', ...linesOf(timeline, lineLength)]),
	].join('\n');
}

/** The message of the failure. A row or an error may have a value of any length. */
export function shortMessageOf({ failure }: Finding): string {
	return failure.message.trimEnd().replaceAll(/[^\n]+/g, (line) => shorten(line, MESSAGE_LINE_MAX));
}

function callLinesOf(finding: Finding, lineLength: number): readonly string[] {
	const calls = callsOf(finding);
	if (calls === undefined) return [];
	const lines = calls.listed.map(({ atMs, text }) => {
		const head = `  ${stamp(atMs)}  `;
		return head + shorten(text, Math.max(TEXT_MIN, lineLength - head.length));
	});
	return [`  ${calls.heading}`, ...lines];
}

function linesOf(timeline: readonly Moment[], lineLength: number): readonly string[] {
	const machineWidth = Math.max(...timeline.map(({ machine }) => machine.length));
	const placeWidth = Math.max(...timeline.map((moment) => placeOf(moment).length));
	return timeline.map((moment) => {
		const { atMs, trace, machine, kind } = moment;
		const columns = [
			stamp(atMs),
			trace.padEnd(1),
			machine.padEnd(machineWidth),
			placeOf(moment).padEnd(placeWidth),
		];
		const head = `  ${columns.join('  ')}  ${MARKS[kind]}`;
		return head + textOf(moment, Math.max(TEXT_MIN, lineLength - head.length));
	});
}

/** Such as `src/orders.ts:42`, or with a called function `src/orders.ts:42 › store.ts:7`. */
function placeOf({ source, caller }: Moment): string {
	if (source === undefined) return '';
	const whole = (caller ?? source).place;
	const place = whole.length <= PLACE_MAX ? whole : whole.replace(/^.*\/(?=[^/]*\/)/, '…/');
	if (caller === undefined) return place;
	const file = source.place.replace(/\d+$/, '');
	const inner = caller.place.startsWith(file)
		? source.place.slice(file.length)
		: basename(source.place);
	return `${place} › ${inner}`;
}

/** Shortens a statement and its result separately, because both matter. */
function textOf({ text: whole, result }: Moment, room: number): string {
	const fits = whole.length + (result?.length ?? 0) <= room;
	const text = fits ? whole : withoutColumns(whole);
	const kept = keptLengthOf(text);
	if (result === undefined) return shorten(text, room, endShareBeside(kept, room));
	const length = Math.max(Math.floor(room * 0.4), room - text.length - 3);
	// A row begins with the columns that matter.
	const shown = shorten(result, length, /^[[{]/.test(result) ? 0 : END_SHARE);
	return `${shorten(text, room - shown.length - 3)} → ${shown}`;
}

/** The values of an insert say more than the names of its columns. */
function withoutColumns(text: string): string {
	const tokens = codeOf(text, 'sqlite');
	const table = nameAt(tokens, afterPhrase(tokens, 0, 'insert into'))?.next ?? -1;
	const open = Math.max(table, afterPhrase(tokens, table, 'as _'));
	if (!isSyntax(tokens[open], '(')) return text;
	const close = open + contentAt(tokens, open).length + 1;
	if (!isSyntax(tokens[close + 1], 'values')) return text;
	return `${text.slice(0, tokens[open]?.end)}…${text.slice(tokens[close]?.start)}`;
}

/** The beginning of a line matters more than its end: an upsert up to its conflict, or the name before an input. */
function keptLengthOf(text: string): number {
	const tokens = codeOf(text, 'sqlite');
	const conflict = indexOnLevel(tokens, 0, 'on conflict');
	const isUpsert = isSyntax(tokens[0], 'insert') && isSyntax(tokens[conflict], 'on');
	return (isUpsert ? tokens[conflict - 1]?.end : BEFORE_INPUT.exec(text)?.[0].length) ?? 0;
}

/** The share of the end of a line, if that many characters at its beginning matter more. */
function endShareBeside(kept: number, room: number): number {
	const left = room - kept - 1;
	return left < END_MIN ? 0 : Math.min(END_SHARE, left / room);
}

/** Cuts out the middle, because the end of a statement says which rows it concerns. */
function shorten(text: string, length: number, endShare = END_SHARE): string {
	const line = text.replaceAll('\n', ' ');
	if (line.length <= length) return line;
	const end = Math.floor(length * endShare);
	return `${line.slice(0, length - end - 1)}…${line.slice(line.length - end)}`;
}

function stamp(atMs: number): string {
	return `${atMs.toFixed(1).padStart(9)} ms`;
}
