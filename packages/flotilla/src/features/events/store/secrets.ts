import { list, sql } from '../../../database/statements/sql.ts';
import type { Cryptography } from '../../../host/cryptography.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { LogEvent } from '../model/event.ts';
import { erasedSecret, personsOf, revealed, type Secrets } from '../model/personal-fields.ts';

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

/** Reveals events with the keys of now. Issues no statement if none has personal fields. */
export async function revealPersonal<E extends LogEvent>(
	session: SqlSession,
	crypto: Cryptography,
	events: readonly E[],
): Promise<readonly E[]> {
	const secrets = await readSecrets(session, personsOf(events));
	return secrets.size === 0 ? events : events.map((event) => revealed(crypto, secrets, event));
}
