import type { Context } from '../../../context/context.ts';
import { issue } from '../../../database/session/issue.ts';
import { setBased } from '../../../database/statements/set-based.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eraseResults, type RecordKey } from '../../../work/idempotency-store.ts';
import { erasedSecret } from '../model/personal-fields.ts';
import { destroySecret, readSecrets } from './secrets.ts';

/**
 * The persons whose fields each call has read or written. Its result may repeat those fields in any form, so an erasure
 * of one of the persons erases the recorded result too.
 */
export class Mentions {
	readonly #ofCalls = new WeakMap<Context, Set<string>>();

	add(context: Context, person: string): void {
		this.#ofCalls.set(context, (this.#ofCalls.get(context) ?? new Set<string>()).add(person));
	}

	/** Links the record of a command to its persons, in the transaction that has inserted the record. */
	record(session: SqlSession, context: Context, key: RecordKey): Promise<void> | undefined {
		const persons = this.#ofCalls.get(context);
		return persons && link(session, [...persons], key);
	}
}

async function link(
	session: SqlSession,
	persons: readonly string[],
	{ scope, key }: RecordKey,
): Promise<void> {
	for (const person of persons) {
		issue(
			session,
			sql`
			insert into flotilla_mentions (person, scope, key) values (${person}, ${scope}, ${key})
			on conflict do nothing`,
		);
	}
	// The call may have read the fields before this transaction, and an erasure may have come between.
	for (const [person, secret] of await readSecrets(session, persons)) {
		if (secret === erasedSecret) await eraseMentions(session, person);
	}
}

/** Destroys the key of a person, and the recorded results that may hold their fields. */
export async function erasePerson(session: SqlSession, person: string): Promise<void> {
	await destroySecret(session, person);
	await eraseMentions(session, person);
}

async function eraseMentions(session: SqlSession, person: string): Promise<void> {
	await eraseResults(
		session,
		sql`select scope, key from flotilla_mentions where person = ${person}`,
	);
	await session.query(setBased(sql`delete from flotilla_mentions where person = ${person}`));
}
