import { base64url } from '../../../context/base64url.ts';
import type { PersonalFields } from '../../../contract/definition.ts';
import { list, sql } from '../../../database/statements/sql.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { LogEvent } from './log.ts';

/** The keys of persons, by their ids: 32 bytes in base64url, or `erasedSecret`. */
export type Secrets = ReadonlyMap<string, string>;

/** As long as a key, so that SQLite overwrites the key where it lies. */
export const erasedSecret: string = 'erased'.padEnd(43, '.');

type Fields = Readonly<Record<string, unknown>>;

export async function readSecrets(
	session: SqlSession,
	persons: readonly string[],
): Promise<Secrets> {
	const secrets = new Map<string, string>();
	for (let first = 0; first < persons.length; first += eventLimits.readBatchSize) {
		const some = list(persons.slice(first, first + eventLimits.readBatchSize));
		const { rows } = await session.query(
			sql`select person, secret from flotilla_persons where person in (${some})`,
		);
		for (const { person, secret } of rows) secrets.set(String(person), String(secret));
	}
	return secrets;
}

/** Returns the key of a person, which is `fresh` if there was none. */
export async function ensureSecret(
	session: SqlSession,
	person: string,
	fresh: string,
): Promise<string> {
	// Inserts first: on PostgreSQL, a look-up that finds nothing conflicts with inserts near by.
	const { changes } = await session.query(sql`
		insert into flotilla_persons (person, secret) values (${person}, ${fresh}) on conflict do nothing`);
	return changes > 0 ? fresh : ((await readSecrets(session, [person])).get(person) as string);
}

/** Overwrites the key of a person. The row stays, so the person never gets another key. */
export async function destroySecret(session: SqlSession, person: string): Promise<void> {
	await session.query(sql`
		insert into flotilla_persons (person, secret) values (${person}, ${erasedSecret})
		on conflict (person) do update set secret = excluded.secret`);
}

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

/** Reveals events with the keys of now. Issues no statement if none has personal fields. */
export async function revealPersonal<E extends LogEvent>(
	session: SqlSession,
	crypto: Cryptography,
	events: readonly E[],
): Promise<readonly E[]> {
	const secrets = await readSecrets(session, personsOf(events));
	return secrets.size === 0 ? events : events.map((event) => revealed(crypto, secrets, event));
}
