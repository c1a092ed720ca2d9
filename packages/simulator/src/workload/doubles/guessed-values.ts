import { wordsOf } from '../inputs/names.ts';
import { isCalledOff } from '../word-lists.ts';

/** The basis of the values of one guessed response. */
export interface Guess {
	/** Differs between requests, but not between the attempts of one with an idempotency key. */
	readonly token: number;
	/** Whether the server declines the request in its body. */
	readonly declines: boolean;
	/** The code of the app from its `fetch` on. */
	readonly code: string;
}

/** An issue of Zod. */
export interface Issue {
	readonly path: readonly (string | number)[];
	readonly expected?: string | undefined;
	readonly format?: string | undefined;
	readonly values?: readonly unknown[] | undefined;
}

/** A successful response lacks these, and the last page of a list does. */
const ABSENT = /^(?:err|fail|declin|reject|reason|next|cursor|retry|more|warn)/;
const ID = /^(?:id|uuid|ref|reference|token|key|code|number)$/;
/** A plural names a list or a map. A number in the place of `rates` would make `rates.eur` undefined without an error. */
const PLURAL = /^(?!(?:total|amount|count)[^s]).*(?<!cent|statu|succes)s$/i;
const NUMBER = /^(?:amount|price|rate|total|fee|cost|cent|minor|count|quantity|balance|score)$/;
const SUCCESS =
	/^(?:ok|succe|approved|accepted|valid|allowed|authori[sz]ed|available|verified|complete|confirmed|paid|active|clear|done|sent|created)/i;

/** Returns an object that makes up a field with a common name, such as `id`, when the app asks for it. */
export function withGuessedFields(known: object, guess: Guess): object {
	const supply = (name: string | symbol): void => {
		if (typeof name !== 'string' || name in known || !Object.isExtensible(known)) return;
		const value = valueByName(name, guess);
		if (value !== undefined) Reflect.set(known, name, value);
	};
	return new Proxy(known, {
		get(_, name) {
			supply(name);
			return Reflect.get(known, name);
		},
		has(_, name) {
			supply(name);
			return name in known;
		},
	});
}

function valueByName(name: string, guess: Guess): unknown {
	const words = wordsOf(name);
	const last = words.at(-1) ?? '';
	if (PLURAL.test(name) || words.some((word) => ABSENT.test(word))) return undefined;
	if (ID.test(last)) return `guess-${guess.token}`;
	if (NUMBER.test(last)) return 1;
	if (last === 'url') return `https://guess.invalid/${guess.token}`;
	if (name === 'data' || name === 'result') return withGuessedFields({}, guess);
	if (name === 'status' || name === 'state') return oneOf(comparedWith(name, guess.code), guess);
	const isFlag = words.length === 1 || words[0] === 'is';
	return isFlag && SUCCESS.test(last) ? !guess.declines : undefined;
}

/** The strings that code compares a field with. If none means success, any other one does. */
function comparedWith(name: string, code: string): readonly string[] {
	const comparisons = code.matchAll(new RegExp(`\\b${name}\\s*[!=]==?\\s*['"](\\w+)['"]`, 'g'));
	const strings = [...comparisons].map(([, string]) => string as string);
	return strings.some((one) => SUCCESS.test(one)) ? strings : ['ok', ...strings];
}

function oneOf(values: readonly unknown[], { declines }: Guess): unknown {
	const isNegative = (value: unknown): boolean => isCalledOff(String(value));
	return (
		(declines ? values.find(isNegative) : undefined) ??
		values.find((one) => SUCCESS.test(String(one))) ??
		values.find((one) => !isNegative(one)) ??
		values[0]
	);
}

/** Returns a value that resolves an issue; `undefined` if the issue does not say enough. */
export function valueFor({ path, expected, format, values }: Issue, guess: Guess): unknown {
	if (values !== undefined) return oneOf(values, guess);
	const { token, declines } = guess;
	const byKind: Readonly<Record<string, unknown>> = {
		string: `guess-${token}`,
		uuid: `${token.toString(16).padStart(8, '0')}-0000-4000-8000-000000000000`,
		url: `https://guess.invalid/${token}`,
		email: `guess-${token}@example.com`,
		datetime: '2026-01-01T00:00:00Z',
		date: '2026-01-01',
		number: /id$/i.test(String(path.at(-1))) ? token : 1,
		int: 1,
		boolean: !declines && wordsOf(String(path.at(-1))).some((word) => SUCCESS.test(word)),
		object: {},
		record: {},
		array: [],
	};
	return byKind[format ?? expected ?? ''];
}
