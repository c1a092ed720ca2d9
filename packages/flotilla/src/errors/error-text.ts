import { errorLimits } from './limits.ts';

/** The maximum number of errors that are printed from one chain of causes. */
const CHAIN_MAX = 20;

/** Like `String`, but never throws. `String` throws on an object without a prototype, for example. */
export function stringOf(thrown: unknown): string {
	try {
		return String(thrown);
	} catch {
		return 'an unprintable value';
	}
}

/** A thrown value and its causes, each once: they may form a cycle. */
export function withCauses(thrown: unknown): readonly unknown[] {
	const chain = new Set([thrown]);
	for (const one of chain) {
		const cause = (one as Partial<Error> | undefined)?.cause;
		if (cause !== undefined && chain.size < CHAIN_MAX) chain.add(cause);
	}
	return [...chain];
}

/** A string that every database can store: without U+0000 or lone surrogates. */
export function storableText(text: string): string {
	return text.replaceAll('\0', '\ufffd').toWellFormed();
}

/** An error of another process. Its causes arrive only as a text, from which no code may draw conclusions. */
export interface ReceivedError {
	readonly causeText?: string;
}

/** The causes of an error as texts, the nearest first. */
export function causeTexts(thrown: unknown): readonly string[] {
	const chain = withCauses(thrown);
	const received = chain.flatMap((one) => (one as ReceivedError | undefined)?.causeText ?? []);
	return [...chain.slice(1).map(stringOf), ...received.map(stringOf)];
}

/** An error and its causes as one text that every database can hold: an error may quote anything. */
export function errorText(thrown: unknown): string {
	const text = [stringOf(thrown), ...causeTexts(thrown)].join(' Caused by: ');
	return storableText(text.slice(0, errorLimits.storedLength));
}
