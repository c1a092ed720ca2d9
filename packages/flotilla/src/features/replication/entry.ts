import { FlotillaError } from '../../errors/flotilla-error.ts';

/** The format of entries and snapshots. */
export const format = 1;

/** SQL that every member runs, or changed rows as a changeset of SQLite's session extension. */
export type Step = string | Uint8Array;

/** The changes of one group of transactions. */
export interface Changes {
	readonly kind: 'changes';
	readonly database: string;
	/** Names the turn in which they were made. */
	readonly id: string;
	/** The index of the last entry in the database at that time. Behind any other, all members ignore them. */
	readonly base: number;
	/** The time of the group. */
	readonly atMs: number;
	/** Whether they may prepare or decide a transaction with other databases. */
	readonly isAlone: boolean;
	readonly steps: readonly Step[];
}

/** An entry of the log. `purge` makes each member remove deleted rows from its files. */
export type Entry = Changes | { readonly kind: 'purge'; readonly database: string };

const NEWLINE = 10;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encodeLine(value: unknown): Uint8Array {
	return encoder.encode(`${JSON.stringify(value)}\n`);
}

/** Parses JSON of a member. Members trust each other. */
export function decodeLine<T>(bytes: Uint8Array): T {
	return JSON.parse(decoder.decode(bytes));
}

/** A line of JSON, in which lengths stand for the changesets that follow it. */
export function encodeEntry(entry: Entry): Uint8Array {
	const steps = entry.kind === 'changes' ? entry.steps : [];
	const outline = steps.map((step) => (typeof step === 'string' ? step : step.length));
	const changesets = steps.filter((step) => typeof step !== 'string');
	const parts = [encodeLine({ format, ...entry, steps: outline }), ...changesets];
	const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
	let at = 0;
	for (const part of parts) {
		bytes.set(part, at);
		at += part.length;
	}
	return bytes;
}

/** @throws {FlotillaError} `FLOTILLA_DATA_NEWER` */
export function decodeEntry(bytes: Uint8Array): Entry {
	type Head = Omit<Changes, 'steps'> & { format: number; steps: (string | number)[] };
	let at = bytes.indexOf(NEWLINE) + 1;
	const head = decodeLine<Head>(bytes.subarray(0, at));
	checkFormat(head.format);
	const steps = head.steps.map((step) => {
		if (typeof step === 'string') return step;
		at += step;
		return bytes.subarray(at - step, at);
	});
	return { ...head, steps };
}

/** @throws {FlotillaError} `FLOTILLA_DATA_NEWER` */
export function checkFormat(found: number): void {
	if (found <= format) return;
	const message = `The replicated databases have format ${found}; this version supports up to ${format}.`;
	throw new FlotillaError('FLOTILLA_DATA_NEWER', message);
}
