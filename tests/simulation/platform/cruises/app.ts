import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Cruise = z.object({ id: z.string() });
const Leg = Cruise.extend({ leg: z.int() });

export const legs = 2;

const Berths = contract('berths', {
	version: 1,
	commands: { book: { input: Leg }, release: { input: Leg } },
});

export const Cruises = contract('cruises', {
	version: 1,
	commands: {
		order: { input: Cruise },
		/** Lets the next leg of a cruise end, which need not have been ordered yet. */
		clear: { input: Cruise, output: z.string() },
		cancel: { input: Cruise },
		sail: { input: Leg },
		prepare: { input: Leg },
	},
});

const table = {
	name: '0001-berths',
	sql: 'create table berths (id text not null, leg bigint not null)',
};

const berths = service(Berths, { migrations: [table] }, ({ tx }) => ({
	commands: {
		book: ({ id, leg }) =>
			tx(async (t) => void (await t.run`insert into berths values (${id}, ${leg})`)),
		release: ({ id, leg }) =>
			tx(async (t) => void (await t.run`delete from berths where id = ${id} and leg = ${leg}`)),
	},
}));

const cruises = service(
	Cruises,
	{ needs: { berths: Berths }, migrations: [] },
	({ call, saga, tx }) => ({
		commands: {
			order: ({ id }) => tx(async (t) => void (await t.startSaga.sail({ id, leg: 1 }, { id }))),
			clear: ({ id }) => tx((t) => t.signal(id, 'cleared')),
			cancel: ({ id }) => tx(async (t) => void (await t.cancelSaga(id))),
			sail: ({ id, leg }) =>
				saga(async (s) => {
					await s.child.prepare('prepare', { id, leg });
					await s.wait('cleared', z.null());
					if (leg < legs) return s.continueAsNew({ id, leg: leg + 1 });
				}),
			prepare: (leg) =>
				saga((s) =>
					s.step('book', () => call.berths.book(leg), {
						compensateWith: ({ berths }) => berths.release(leg),
					}),
				),
		},
	}),
);

export default app('cruises', [cruises, berths]);
