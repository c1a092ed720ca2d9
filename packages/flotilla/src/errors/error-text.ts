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

/** The causes that errors of other processes have brought along. They are only texts, so no code draws conclusions from them. */
export function receivedCauses(thrown: unknown): readonly string[] {
	return withCauses(thrown).flatMap((one) => {
		const text = (one as { readonly causeText?: unknown } | undefined)?.causeText;
		return typeof text === 'string' ? [text] : [];
	});
}

/** The causes of an error as texts, the nearest first. */
export function causeTexts(thrown: unknown): readonly string[] {
	return [...withCauses(thrown).slice(1).map(stringOf), ...receivedCauses(thrown)];
}

/** An error and its causes as one text that every database can hold: an error may quote anything. */
export function errorText(thrown: unknown): string {
	const text = [stringOf(thrown), ...causeTexts(thrown)].join(' Caused by: ');
	return storableText(text.slice(0, errorLimits.storedLength));
}
