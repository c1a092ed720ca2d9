import { type App, app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { z } from 'zod';

const Sale = z.object({ id: z.string(), amount: z.int() });
const Cents = z.object({ cents: z.int() });
const toCents = (old: Readonly<Record<string, unknown>>) => ({
	...old,
	amount: Number(old.amount) * 100,
});

/** The contract of the tills. Both versions have the same schemas, so only the schema version distinguishes euros from cents. */
export function tillsWith(from: readonly (typeof toCents)[]) {
	return contract('tills', {
		version: 1,
		commands: { sell: { input: z.object({ id: z.string(), euros: z.int() }) } },
		queries: { total: { output: Cents } },
		events: { sold: { data: Sale, key: 'id', from } },
	});
}

/** Each sale is stored as an event of an aggregate, which has a subscriber, and as a job. */
export function tillsIn(unit: 'euros' | 'cents'): App {
	const from = unit === 'cents' ? [toCents] : [];
	const centsPerUnit = unit === 'cents' ? 1 : 100;
	const Tills = tillsWith(from);
	const Books = contract('books', { version: 1, commands: { enter: { input: Sale, from } } });
	const Till = aggregate('till', {
		state: Cents,
		initial: { cents: 0 },
		events: { sold: Sale },
		evolve: { sold: ({ cents }, { amount }) => ({ cents: cents + amount * centsPerUnit }) },
	});
	const tills = service(
		Tills,
		{ needs: { books: Books }, migrations: [], aggregates: [Till] },
		({ tx, read }) => ({
			commands: {
				sell: ({ id, euros }) =>
					tx(async (t) => {
						const sale = { id, amount: (euros * 100) / centsPerUnit };
						await Till.change(t, 'main', () => [{ sold: sale }]);
						t.enqueue.books.enter(sale, { delayMs: 3_000 });
					}),
			},
			queries: { total: () => read(async (t) => (await Till.at(t, 'main')).state) },
		}),
	);
	const sql = 'create table entries (source text not null, cents bigint not null)';
	const books = service(
		Books,
		{ needs: { tills: Tills }, migrations: [{ name: '0001-entries', sql }] },
		({ tx }) => ({
			commands: {
				enter: ({ amount }) =>
					tx(async (t) => {
						await t.run`insert into entries (source, cents) values ('job', ${amount * centsPerUnit})`;
					}),
			},
			on: {
				tills: {
					sold: async ({ amount }, { t }) => {
						await t.run`insert into entries (source, cents) values ('event', ${amount * centsPerUnit})`;
					},
				},
			},
		}),
	);
	return app('tills', [tills, books]);
}
