import { type App, app, contract, type Reader, service, type Transaction } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { type Library, tables } from './shelf.ts';

const Sale = z.object({ authorId: z.string(), bookId: z.string() });
const Step = z.object({ step: z.int(), after: z.string().optional() });

export const Bookshop = contract('bookshop', {
	version: 1,
	queries: { look: { input: Step } },
	commands: {
		run: { input: Step, errors: { declined: z.object({}) } },
		sell: { input: Sale },
		greet: { input: z.object({ id: z.string() }) },
	},
	events: { sold: { data: Sale, key: 'authorId' } },
});

const needs = { bookshop: Bookshop };

/** Code of a test that runs in `tx`, and in `read`. */
export interface Steps {
	readonly run: ((t: Transaction<typeof Bookshop, typeof needs>, declined: Error) => unknown)[];
	readonly look: ((t: Reader) => unknown)[];
}

/** A service that uses a library in commands, queries, a subscriber, a job and a projection. */
export function bookshop(
	{ shelf }: Pick<Library, 'shelf'>,
	dialect: keyof typeof tables,
	steps: Steps = { run: [], look: [] },
): App {
	// A projection takes the types of its service's dialect.
	const tags = dialect === 'postgres' ? 'text[]' : 'text';
	const sales = projection('sales', {
		version: 1,
		tables: { authors: { columns: `id text primary key, units bigint not null, tags ${tags}` } },
		from: needs,
		on: { bookshop: { sold: ({ authorId }, { t }) => shelf(t).project(authorId) } },
	});
	const migrations = [{ name: '0001-books', sql: tables[dialect] }];
	const options = { needs, migrations, database: { dialect }, projections: [sales] };
	const shop = service(Bookshop, options, ({ tx, read }) => ({
		queries: {
			look: ({ step, after }) => read(async (t) => void (await steps.look[step]?.(t)), { after }),
		},
		commands: {
			run: ({ step }, { errors }) =>
				tx(async (t) => void (await steps.run[step]?.(t, errors.declined({})))),
			sell: (sale) =>
				tx(async (t) => {
					const { authorId, bookId } = sale;
					await shelf(t).addBook({ id: bookId, name: bookId, authorId, price: '1' });
					await shelf(t).count(authorId, 'sold');
					t.emit.sold(sale);
				}),
			greet: ({ id }) => tx(async (t) => void (await shelf(t).addAuthor(id, 'greeted'))),
		},
		on: { bookshop: { sold: ({ authorId }, { t }) => shelf(t).count(authorId, 'heard') } },
	}));
	return app('books', [shop]);
}
