// Only `approve` awaits its query, so the other methods have left the stack when their statements are sent.
import { bindKysely, type Handle } from '@flotilla/orm/kysely';

const db = bindKysely<{ entries: { id: string; project: string; state: string } }>();

export class Entries {
	readonly #t: Handle;

	constructor(t: Handle) {
		this.#t = t;
	}

	private get client() {
		return db(this.#t);
	}

	add(id: string, project: string): Promise<unknown> {
		return this.client.insertInto('entries').values({ id, project, state: 'new' }).execute();
	}

	ofProject(project: string): Promise<readonly unknown[]> {
		return this.client.selectFrom('entries').select('id').where('project', '=', project).execute();
	}

	async approve(id: string): Promise<void> {
		await this.client
			.updateTable('entries')
			.set('state', 'approved')
			.where('id', '=', id)
			.execute();
	}
}
