// A correct app with tenants and each kind of waiting work. Tests plant a bug by replacing a piece of this file.
import { type App, app, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Letters, Loans } from './contracts.ts';

export const DAY_MS = 86_400_000;
const Row = z.object({ card: z.string(), note: z.string().nullish() });

const loanTables = `create table loans (
	library text not null, id text not null, card text not null, note text, renewals bigint not null, primary key (library, id))`;

const migrationsOf = (...scripts: readonly string[]) =>
	scripts.map((sql, index) => ({ name: `000${index}`, sql }));

interface Options {
	/** Leaves events and a failed job behind. */
	readonly isBroken?: boolean;
	readonly dialect?: 'postgres';
	/** A further migration of the loans. */
	readonly migration?: string;
}

export function library({ isBroken = false, dialect, migration }: Options = {}): App {
	const database = { ...(dialect && { dialect }) };
	const migrations = migrationsOf(
		`${loanTables}; create table done (text text not null)`,
		...(migration ? [migration] : []),
	);
	const note = (t: Writer, text: string) => t.run`insert into done values (${text})`.then(() => {});
	const options = { needs: { self: Loans }, migrations, database };
	const loans = service(Loans, options, ({ tx, saga, currentTenant }) => ({
		commands: {
			borrow: (_, { principal }) =>
				tx(async (t) => {
					const loanId = crypto.randomUUID();
					await t.run`insert into loans (library, id, card, note, renewals)
						values (${currentTenant()}, ${loanId}, ${principal.subject}, 'new', 0)`;
					t.emit.borrowed({ loanId });
					t.enqueue.self.remind({ loanId }, { delayMs: DAY_MS });
					if (isBroken) t.enqueue.self.archive(undefined, { retry: { maxAttempts: 1 } });
					await t.startSaga.collect({ loanId }, { id: loanId });
					return { loanId };
				}),
			renew: ({ loanId }, { principal, errors }) =>
				tx(async (t) => {
					const loan = await t.first(Row)`
						select card, note from loans where library = ${currentTenant()} and id = ${loanId}`;
					if (loan?.card !== principal.subject) throw errors.notFound({ loanId });
					await t.run`update loans set renewals = renewals + 1 where library = ${currentTenant()} and id = ${loanId}`;
				}),
			remind: () => tx((t) => note(t, `reminded in ${currentTenant()}`)),
			collect: () =>
				saga(async (s) => {
					const pin = await s.step('draw', () => crypto.randomUUID());
					await s.sleep('due', 2 * DAY_MS);
					await s.tx('collect', (t) => note(t, `collected in ${currentTenant()}`));
					return { pin };
				}),
			archive: () => Promise.reject(new Error('The archive is closed.')),
		},
	}));
	const ofLetters = migrationsOf('create table letters (loan_id text not null)');
	const letters = service(
		Letters,
		{ needs: { loans: Loans }, migrations: ofLetters, database },
		() => ({
			on: {
				loans: {
					borrowed: async ({ loanId }, { t }) => {
						if (isBroken) throw new Error('There is no paper.');
						await t.run`insert into letters values (${loanId})`;
					},
				},
			},
		}),
	);
	return app('library', [loans, letters]);
}
