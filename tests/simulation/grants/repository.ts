import type { Generated, Kysely } from 'kysely';

export interface Tables {
	people: { id: Generated<number>; email: string };
	members: { personId: number };
	grants: { id: Generated<number>; applicantId: number; serial: number; state: string };
}

async function ifDraft([row]: readonly { readonly state: string }[]) {
	return row?.state === 'draft' ? row : undefined;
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

	async load(id: number) {
		const [row] = await this.#db.selectFrom('grants').selectAll().where('id', '=', id).execute();
		return row;
	}

	async loadDraft(id: number) {
		const [row] = await this.#db.selectFrom('grants').selectAll().where('id', '=', id).execute();
		return row?.state === 'draft' ? row : undefined;
	}

	async pickDraft(id: number) {
		return (await this.#db.selectFrom('grants').selectAll().where('id', '=', id).execute()).find(
			(row) => row.state === 'draft',
		);
	}

	async checkDraft(id: number) {
		const rows = () => this.#db.selectFrom('grants').selectAll().where('id', '=', id).execute();
		return await ifDraft(await rows());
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
