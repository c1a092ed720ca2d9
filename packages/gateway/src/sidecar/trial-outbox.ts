import { type Service, sql } from 'flotilla';
import type { Database, Databases } from 'flotilla/engine';
import { enteringSchema, outboxMessages, outboxMigration } from 'flotilla/internal/connectors';
import type { SidecarService } from './options.ts';

/** Tells the table of a check, which a killed one leaves behind, from that of an app. */
const MARK = 'For flotilla contract check. Drop it before the app starts here.';

/** The table `outbox` for the time of one check. No app relays it, and its rows end with it. */
export class TrialOutbox implements AsyncDisposable {
	readonly #database: Database;
	#closed: Promise<void> | undefined;

	private constructor(database: Database) {
		this.#database = database;
	}

	static isNeededBy(service: Service): boolean {
		return (service as SidecarService).server.options.outbox !== undefined;
	}

	/** Resolves with `undefined` if the database has the outbox of an app, which would emit every row. */
	static async create(service: Service, databases: Databases): Promise<TrialOutbox | undefined> {
		const options = { directory: '', declaration: service.database, isTool: true };
		const database = await databases.open(service.contract.name, options);
		let isCreated = false;
		try {
			isCreated = await database.transaction(async (session) => {
				const run = (text: string) => session.query({ strings: [text], values: [] });
				await run(enteringSchema(service.database?.schema as string, 'transaction'));
				const { rows } = await session.query(sql`
					select obj_description(oid, 'pg_class') as mark from pg_class
					where oid = to_regclass(format('%I.outbox', current_schema()))`);
				if (rows.some(({ mark }) => mark !== MARK)) return false;
				if (rows.length > 0) await run('drop table outbox');
				await run(outboxMigration.sql as string);
				await run(`comment on table outbox is '${MARK}'`);
				return true;
			});
		} finally {
			if (!isCreated) await database.close();
		}
		return isCreated ? new TrialOutbox(database) : undefined;
	}

	messages(): ReturnType<typeof outboxMessages> {
		return outboxMessages(this.#database);
	}

	/** The table must go, because the first start of the app creates its own. */
	[Symbol.asyncDispose](): Promise<void> {
		this.#closed ??= this.#database
			.transaction(async (session) => void (await session.query(sql`drop table outbox`)))
			.finally(() => this.#database.close());
		return this.#closed;
	}
}
