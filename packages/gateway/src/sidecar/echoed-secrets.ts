import type { Contract } from 'flotilla';
import { secretNamesOf, textsIn } from 'flotilla/internal/connectors';

/** Frameworks shorten a long value, so any piece of this length counts as a secret. */
const PIECE_LENGTH = 6;
/** The text of an exception in a JSON body is escaped twice, and a proxy may add a third time. */
const ESCAPE_DEPTH = 3;
/** One escape of JSON, Python, a URL or HTML, or one code unit. */
const TOKEN = /\\(?:u[\da-f]{4}|x[\da-f]{2}|.)|%[0-7][\da-f]|(?:%[89a-f][\da-f])+|&#?\w{1,8};|./gis;
const NAMED: Readonly<Record<string, string>> = {
	'\\n': '\n',
	'\\r': '\r',
	'\\t': '\t',
	'&amp;': '&',
	'&lt;': '<',
	'&gt;': '>',
	'&quot;': '"',
	'&apos;': "'",
};

/** A text after decoding, with the range in the original of each code unit. */
interface Reading {
	readonly text: string;
	readonly ranges: readonly (readonly [start: number, end: number])[];
}

/**
 * Removes the values of secret fields from the text of an error, in which many servers repeat their input.
 *
 * @param sent The input, or the data of the event.
 * @param contracts Those that declare which fields are secret.
 */
export function withoutEchoes(text: string, sent: unknown, contracts: readonly Contract[]): string {
	const secrets = secretsIn(sent, secretNamesOf(contracts)).map(folded);
	if (secrets.length === 0) return text;
	const hidden = new Uint8Array(text.length);
	let reading: Reading = { text, ranges: text.split('').map((_, at) => [at, at + 1]) };
	for (let depth = 0; depth <= ESCAPE_DEPTH; depth++, reading = decoded(reading)) {
		for (const [start, end] of piecesIn(folded(reading.text), secrets))
			hidden.fill(1, reading.ranges[start]?.[0], reading.ranges[end - 1]?.[1]);
	}
	const shown = (unit: string, at: number) =>
		hidden[at] === 0 ? unit : hidden[at - 1] === 1 ? '' : '(secret)';
	return text.split('').map(shown).join('');
}

function secretsIn(value: unknown, names: readonly string[]): string[] {
	if (typeof value !== 'object' || value === null) return [];
	return Object.entries(value).flatMap(([name, field]) =>
		names.includes(name) ? textsIn(field) : secretsIn(field, names),
	);
}

/** A query string has `+` for a space. */
function folded(text: string): string {
	return text.replaceAll('+', ' ');
}

/** The end of a text may be the start of a secret, because bodies are cut. */
function* piecesIn(text: string, secrets: readonly string[]): Iterable<Reading['ranges'][0]> {
	for (const secret of secrets) {
		const length = Math.min(PIECE_LENGTH, secret.length);
		for (let at = 0; at < text.length - 1; at++) {
			const piece = text.slice(at, at + length);
			if (piece.length === length ? secret.includes(piece) : secret.startsWith(piece))
				yield [at, at + piece.length];
		}
	}
}

function decoded({ text, ranges }: Reading): Reading {
	const units = [...text.matchAll(TOKEN)].flatMap(({ 0: token, index }) => {
		const range = [ranges[index]?.[0] ?? 0, ranges[index + token.length - 1]?.[1] ?? 0] as const;
		return unescaped(token)
			.split('')
			.map((unit) => ({ unit, range }));
	});
	return { text: units.map(({ unit }) => unit).join(''), ranges: units.map(({ range }) => range) };
}

function unescaped(token: string): string {
	if (token.length === 1) return token;
	if (token.startsWith('%')) return Buffer.from(token.replaceAll('%', ''), 'hex').toString();
	const [, hex, decimal] = /^(?:(?:\\[ux]|&#x)([\da-f]+)|&#(\d+));?$/i.exec(token) ?? [];
	const point = hex === undefined ? Number(decimal) : Number.parseInt(hex, 16);
	if (point <= 0x10_ffff) return String.fromCodePoint(point);
	return NAMED[token] ?? token.replace(/^\\/, '');
}
