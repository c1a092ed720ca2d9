// One instance of the smallest app with events: `node notes-process.ts DATABASE_URL DATA_DIR`.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { app, contract, type FlotillaError, service } from 'flotilla';
import { isAdmissionRejection } from 'flotilla/internal';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { serveParent } from '../harness/child-process.ts';

const ATTEMPTS_MAX = 10;

const Id = z.object({ id: z.string() });
const Total = z.object({ total: z.int() });
const Notes = contract('notes', {
	version: 1,
	commands: { add: { input: Id }, addQuietly: { input: Id }, increment: { input: Id } },
	events: { added: { data: Id, key: 'id' } },
});
const Copies = contract('copies', { version: 1 });

const migrations = [
	{
		name: '0001-notes',
		sql: `
			create table notes (id text primary key);
			create table counter (id bigint primary key, total bigint not null);
			insert into counter values (1, 0)`,
	},
];

const notes = service(Notes, { migrations }, ({ tx }) => ({
	commands: {
		add: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into notes values (${id})`;
				t.emit.added({ id });
			}),
		addQuietly: ({ id }) => tx(async (t) => void (await t.run`insert into notes values (${id})`)),
		increment: ({ id }) =>
			tx(async (t) => {
				const { total } = await t.one(Total)`select total from counter where id = 1`;
				await t.run`update counter set total = ${total + 1} where id = 1`;
				t.emit.added({ id });
			}),
	},
}));

/** A set, because a handler may run again. */
const handled = new Set<string>();

const copies = service(Copies, { needs: { notes: Notes }, migrations }, () => ({
	on: {
		notes: {
			added: async ({ id }, { t }) => {
				await t.run`insert into notes values (${id})`;
				handled.add(id);
			},
		},
	},
}));

export interface Load {
	/** `add` inserts a row, and `addQuietly` does so without an event; `increment` reads and updates the same row in every call. */
	readonly command: 'add' | 'addQuietly' | 'increment';
	readonly commands: number;
	/** The concurrent callers in each instance. */
	readonly callers: number;
}

export type NotesCalls = Awaited<ReturnType<typeof open>>;

/** On a busy machine, admission control rejects some calls before they reach the database. A client retries those. */
async function untilAdmitted(call: () => Promise<unknown>): Promise<unknown> {
	for (let attempts = 1; ; attempts++) {
		try {
			return await call();
		} catch (error) {
			if (!isAdmissionRejection(error) || attempts === ATTEMPTS_MAX) throw error;
			await sleep(Number((error as FlotillaError).details.retryAfterMs));
		}
	}
}

async function open() {
	const [url = '', dataDir = ''] = process.argv.slice(2);
	const databases = postgres({ url, layout: 'schema' });
	const fleet = await run(app('notes', [notes, copies]), { dataDir, databases, logLevel: 'error' });
	const client = fleet.client(Notes);
	return {
		handled: () => handled.size,
		send: async ({ command, commands, callers }: Load) => {
			let left = commands;
			const caller = async (): Promise<void> => {
				while (left-- > 0) await untilAdmitted(() => client[command]({ id: randomUUID() }));
			};
			await Promise.all(Array.from({ length: callers }, caller));
		},
	};
}

serveParent(open);
process.on('disconnect', () => process.exit());
