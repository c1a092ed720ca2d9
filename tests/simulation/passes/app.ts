// A correct app whose rows have owners, prices and timers. Tests plant a bug by replacing a piece of this file.
import { app, type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Gates, Passes } from './contracts.ts';

const gateTables = `
	create table badges (id text primary key, state text not null);
	create table entries (guest_id text not null, pass_id text not null, primary key (guest_id, pass_id));
	create table guests (id text primary key, passes bigint not null);
	create table lockers (id text primary key, holder text);
	insert into lockers values ('locker-1', null)`;

const gateOptions = { needs: { passes: Passes }, migrations: [{ name: '0001', sql: gateTables }] };

const gates = service(Gates, gateOptions, ({ tx }) => ({
	commands: {
		ping: () => {},
		occupy: ({ id }, { errors }) =>
			tx(async (t) => {
				const { changes } =
					await t.run`update lockers set holder = ${id} where id = ${'locker-1'} and holder is null`;
				if (changes === 0) throw errors.inUse({});
			}),
	},
	on: {
		passes: {
			entered: async ({ passId, guestId }, { t }) => {
				const { changes } =
					await t.run`insert into entries values (${guestId}, ${passId}) on conflict do nothing`;
				if (changes === 0) return;
				await t.run`
					insert into guests values (${guestId}, 1)
					on conflict (id) do update set passes = guests.passes + 1`;
			},
			issued: ({ passId }, { t }) => t.run`insert into badges values (${passId}, 'blank')`,
			paid: ({ passId }, { t }) =>
				t.run`update badges set state = 'valid' where id = ${passId} and state = 'blank'`,
			returned: ({ passId }, { t }) =>
				t.run`update badges set state = 'invalid' where id = ${passId} and state = 'valid'`,
		},
	},
}));

const passTables = `
	create table passes (id text primary key, holder text not null, state text not null, price bigint not null);
	create table wallets (holder text primary key, balance bigint not null, busy_with text);
	create table receipts (amount bigint not null);
	insert into wallets values ('ada', 100, null)`;

const options = {
	needs: { gates: Gates, self: Passes },
	migrations: [{ name: '0001', sql: passTables }],
};

const SETTLED = 'paid';
const Pass = z.object({ holder: z.string(), state: z.string(), price: z.int() });
const Wallet = z.object({ balance: z.int() });
const load = (t: Reader, id: string) => t.first(Pass)`select * from passes where id = ${id}`;

async function setState(t: Writer, id: string, state: string): Promise<void> {
	await t.run`update passes set state = ${state} where id = ${id}`;
}

async function credit(t: Writer, holder: string, amount: number): Promise<void> {
	const { balance } = await t.one(Wallet)`select balance from wallets where holder = ${holder}`;
	await t.run`update wallets set balance = ${balance + amount} where holder = ${holder}`;
}

const passes = service(Passes, options, ({ tx, read, saga, call }) => ({
	queries: {
		get: async ({ id }, { principal, errors }) => {
			const pass = await read((t) => load(t, id));
			if (pass?.holder !== principal.subject) throw errors.notFound({});
		},
	},
	commands: {
		ping: () => {},
		issue: ({ id }, { principal }) =>
			tx(async (t) => {
				await t.run`insert into passes values (${id}, ${principal.subject}, 'unpaid', 30)`;
				t.emit.issued({ passId: id, guestId: principal.subject });
				t.enqueue.self.expire({ id }, { delayMs: 2_000 });
			}),
		pay: ({ id }, { principal, errors }) =>
			tx(async (t) => {
				const own = await load(t, id);
				if (own?.holder !== principal.subject) throw errors.notFound({});
				await setState(t, id, SETTLED);
				t.emit.paid({ passId: id, guestId: own.holder });
			}),
		expire: ({ id }) =>
			tx(async (t) => {
				const due = await load(t, id);
				if (due?.state !== 'unpaid') return;
				await setState(t, id, 'expired');
			}),
		giveBack: ({ id }) =>
			tx(async (t) => {
				const pass = await load(t, id);
				if (pass === undefined || pass.state === 'returned') return;
				await credit(t, pass.holder, pass.price);
				await setState(t, id, 'returned');
				t.emit.returned({ passId: id, guestId: pass.holder, receiptId: id });
			}),
		takeOver: ({ id }, { principal }) =>
			tx(async (t) => {
				await t.run`update passes set state = 'taken', holder = ${principal.subject} where id = ${id}`;
			}),
		enter: ({ id }) => tx((t) => t.emit.entered({ passId: id, guestId: 'guest-1', gate: 'north' })),
		rentLocker: ({ id }, { errors }) =>
			saga(async (s) => {
				const setBusy = async (t: Writer, by: string | null) => {
					await t.run`update wallets set busy_with = ${by} where holder = ${'ada'}`;
				};
				const charge = async (t: Writer, fee: number) => {
					await t.run`update wallets set balance = balance - ${fee} where holder = ${'ada'}`;
				};
				await s.tx('begin', (t) => setBusy(t, id), { compensate: (_, t) => setBusy(t, null) });
				await s.tx('charge', (t) => charge(t, 5), { compensate: (_, t) => charge(t, -5) });
				const locker = await s.step('occupy', () => call.gates.try.occupy({ id }));
				if (!locker.ok) throw errors.noLocker({});
				await s.tx('end', (t) => setBusy(t, null));
			}),
		topUp: ({ id: { length: amount } }) =>
			saga(async (s) => {
				const look = (t: Reader) =>
					t.one(Wallet)`select balance from wallets where holder = ${'ada'}`;
				const before = await s.tx('look', look);
				if (before.balance > 500) return;
				await s.step('ask', () => call.gates.ping());
				await s.tx('add', async (t) => {
					const current = await look(t);
					if (current.balance > 500) return;
					await t.run`insert into receipts values (${amount})`;
					await t.run`update wallets set balance = ${current.balance + amount} where holder = ${'ada'}`;
				});
			}),
		remindLater: ({ id }) =>
			tx((t) => {
				const atMs = Date.now() + 500;
				t.enqueue.self.remind({ id, atMs }, { at: new Date(atMs) });
			}),
		remind: (input) =>
			tx((t) => {
				if (Date.now() < input.atMs) t.enqueue.self.remind(input, { at: new Date(input.atMs) });
			}),
	},
}));

export default app('passes', [gates, passes]);
