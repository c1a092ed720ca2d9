import type { Generated, Kysely } from 'kysely';

export interface Tables {
	people: { id: Generated<number>; email: string };
	members: { personId: number };
	grants: { id: Generated<number>; applicantId: number; serial: number; state: string };
}

/** Most methods return their queries without `await`, so no stack has their lines. */
export class GrantRepository {
	readonly #db: Kysely<Tables>;

	constructor(db: Kysely<Tables>) {
		this.#db = db;
	}

	member(id: number) {
		return this.#db.selectFrom('members').selectAll().where('personId', '=', id).executeTakeFirst();
	}

	find(id: number) {
		return this.#db.selectFrom('grants').selectAll().where('id', '=', id).executeTakeFirst();
	}

	async saveState(id: number, state: string) {
		await this.#db.updateTable('grants').set({ state }).where('id', '=', id).execute();
	}

	ofApplicant(id: number) {
		return this.#db.selectFrom('grants').selectAll().where('applicantId', '=', id).execute();
	}

	lastSerial(applicantId: number) {
		return this.#db
			.selectFrom('grants')
			.select(({ fn }) => fn.max('serial').as('last'))
			.where('applicantId', '=', applicantId)
			.executeTakeFirstOrThrow();
	}

	add(applicantId: number, serial: number, state: string) {
		return this.#db
			.insertInto('grants')
			.values({ applicantId, serial, state })
			.returning('id')
			.executeTakeFirstOrThrow();
	}

	setState(id: number, state: string) {
		return this.#db.updateTable('grants').set({ state }).where('id', '=', id).execute();
	}
}
