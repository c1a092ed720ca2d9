// A ledger that reads outside of its transactions, so only locks keep the numbers of its entries apart.
import { app, service } from 'flotilla';
import { type HeldLock, locks } from 'flotilla/locks';
import { z } from 'zod';
import { Ledger, TTL_MS } from './contracts.ts';

const migrations = [
	{
		name: '0001-entries',
		sql: `
			create table entries (id text primary key, book text, number bigint, token bigint, clerk bigint);
			create table audits (number bigint primary key, token bigint, term text, is_late bigint)`,
	},
];

const Count = z.object({ count: z.int() });
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

const ledger = service(Ledger, { migrations, uses: [locks] }, ({ lock, read, tx }) => ({
	commands: {
		enter: async ({ books, workMs, waitMs, clerk }, { commandId }) => {
			await using locks = new AsyncDisposableStack();
			const entries: { book: string; count: number; held: HeldLock }[] = [];
			for (const book of books) {
				const held = locks.use(await lock(book, { ttlMs: TTL_MS, waitMs }));
				const { count } = await read(
					(t) => t.one(Count)`select count(*) as count from entries where book = ${book}`,
				);
				entries.push({ book, count, held });
				await sleep(workMs);
			}
			return tx(async (t) => {
				for (const { book, count, held } of entries) {
					await t.fence(held);
					await t.run`insert into entries values (${commandId + book}, ${book}, ${count + 1}, ${held.token}, ${clerk})`;
				}
			});
		},
	},
	elect: {
		// Careless on purpose: it attempts one more write after its signal.
		auditor: async (leader) => {
			const term = crypto.randomUUID();
			while (!leader.signal.aborted) {
				await sleep(1_000);
				const isLate = Number(leader.signal.aborted);
				await leader.tx(
					(t) =>
						t.run`insert into audits select count(*), ${leader.token}, ${term}, ${isLate} from audits`,
				);
			}
		},
	},
}));

export default app('ledger', [ledger]);
