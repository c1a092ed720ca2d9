import { type App, app, type Reader, service, type Writer } from 'flotilla';
import { Lockers } from './contracts.ts';

/** The statements of the app, which each query library writes in its own way. */
export interface Store {
	add(t: Writer): Promise<number>;
	find(t: Reader, id: number): Promise<{ readonly credit: string } | undefined>;
	setCredit(t: Writer, id: number, credit: string, least: string): Promise<unknown>;
	set(t: Writer, id: number, values: { state: string } | { label: string }): Promise<unknown>;
	addTip(t: Writer, amount: number): Promise<unknown>;
}

const sql = `
	create table lockers (
		id serial primary key, credit numeric(8, 2) not null default 500, state text not null default 'free', label text);
	create table tips (jar text primary key, total integer not null, updated_at timestamptz not null default now())`;

const options = {
	needs: { lockers: Lockers },
	migrations: [{ name: '0001-lockers', sql }],
	database: { dialect: 'postgres' },
} as const;

/** An app with bugs in `pay`, `tipFromVariable` and `release`. */
export function lockersApp(store: Store): App {
	const lockers = service(Lockers, options, ({ read, tx }) => ({
		commands: {
			add: () =>
				tx(async (t) => {
					const id = await store.add(t);
					// A random code may differ between two runs, although it looks like a number.
					await store.set(t, id, { label: String(crypto.getRandomValues(new Uint16Array(1))[0]) });
					return { id };
				}),
			pay: async ({ id, amount }) => {
				const locker = await read((t) => store.find(t, id));
				if (locker === undefined) return;
				const left = Number(locker.credit) - amount;
				await tx((t) => store.setCredit(t, id, left.toFixed(2), amount.toFixed(2)).then(() => {}));
			},
			tipFromVariable: ({ amount }) => {
				let total = 0;
				return tx(async (t) => {
					total += amount;
					await store.addTip(t, total);
				});
			},
			rent: ({ id }) =>
				tx(async (t) => {
					await store.set(t, id, { state: 'rented' });
					t.enqueue.lockers.release({ id }, { delayMs: 3_600_000 });
				}),
			release: ({ id }) => tx(async (t) => void (await store.set(t, id, { state: 'free' }))),
			block: ({ id }) => tx(async (t) => void (await store.set(t, id, { state: 'blocked' }))),
		},
	}));
	return app('lockers', [lockers]);
}
