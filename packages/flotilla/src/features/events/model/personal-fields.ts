import { stackOf } from '../../../call/failure.ts';
import { base64url } from '../../../context/base64url.ts';
import type { PersonalFields } from '../../../contract/definition.ts';
import { stringOf } from '../../../errors/error-text.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { LogEvent } from './event.ts';

/** The keys of persons, by their ids: 32 bytes in base64url, or `erasedSecret`. */
export type Secrets = ReadonlyMap<string, string>;

/** As long as a key, so that SQLite overwrites the key where it lies. */
export const erasedSecret: string = 'erased'.padEnd(43, '.');

type Fields = Readonly<Record<string, unknown>>;

/** Separates the personal fields of an event's data from the rest. */
export function splitPersonal(
	data: Fields,
	{ of, fields }: PersonalFields,
): { readonly person: string; readonly personal: Fields; readonly rest: Fields } {
	const entries = Object.entries(data);
	return {
		person: String(data[of]),
		personal: Object.fromEntries(entries.filter(([name]) => fields.includes(name))),
		rest: Object.fromEntries(entries.filter(([name]) => !fields.includes(name))),
	};
}

export function encryptText(crypto: Cryptography, secret: string, text: string): string {
	return base64url(crypto.encrypt(Buffer.from(secret, 'base64url'), text));
}

/** Returns `undefined` unless this secret has encrypted the text. */
export function decryptText(
	crypto: Cryptography,
	secret: string | undefined,
	encrypted: string,
): string | undefined {
	if (secret === undefined || secret === erasedSecret) return undefined;
	const bytes = crypto.decrypt(
		Buffer.from(secret, 'base64url'),
		Buffer.from(encrypted, 'base64url'),
	);
	return bytes && Buffer.from(bytes).toString();
}

/** The persons that have fields in these events, each once. */
export function personsOf(events: readonly LogEvent[]): readonly string[] {
	return [...new Set(events.flatMap(({ person }) => person ?? []))];
}

/** Puts the personal fields back into the data of an event, unless its person is erased. */
export function revealed<E extends LogEvent>(crypto: Cryptography, secrets: Secrets, event: E): E {
	if (event.person === undefined || event.personal === undefined) return event;
	const fields = decryptText(crypto, secrets.get(event.person), event.personal);
	if (fields === undefined) return event;
	return { ...event, data: JSON.stringify({ ...JSON.parse(event.data), ...JSON.parse(fields) }) };
}

/** Removes the texts of personal fields from an error, which goes to logs and to the row of a parked key. */
export function redacted(error: unknown, personal: unknown): unknown {
	const [message, stack] = [stringOf(error), stackOf(error)];
	const quoted = textsIn(personal)
		.filter((text) => message.includes(text) || stack.includes(text))
		.sort((left, right) => right.length - left.length);
	if (quoted.length === 0) return error;
	const clean = (whole: string): string =>
		quoted.reduce((left, text) => left.replaceAll(text, '[personal]'), whole);
	return Object.assign(new Error(clean(message)), { stack: clean(stack) });
}

/** The texts and numbers in a value, also as JSON quotes them. Shorter ones than 3 characters occur in any message. */
export function textsIn(value: unknown): string[] {
	if (typeof value === 'object') return Object.values(value ?? {}).flatMap(textsIn);
	const text = typeof value === 'string' || typeof value === 'number' ? String(value) : '';
	return text.length < 3 ? [] : [text, JSON.stringify(text).slice(1, -1)];
}
