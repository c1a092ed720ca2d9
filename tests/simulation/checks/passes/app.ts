// A correct app whose rows have owners, prices and timers. Tests plant a bug by replacing a piece of this file.
import { app, service, type Writer } from 'flotilla';
import { Gates, Passes } from './contracts.ts';
import { store } from './templates.ts';

const gateTables = `
	create table badges (id text primary key, state text not null);
	create table entries (guest_id text not null, pass_id text not null, primary key (guest_id, pass_id));
	create table guests (id text primary key, passes bigint not null, level text);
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
				const changes = await store.addEntry(t, guestId, passId);
				if (changes === 0) return;
				await store.countPass(t, guestId);
			},
			issued: ({ passId }, { t }) => t.run`insert into badges values (${passId}, 'blank')`,
			paid: ({ passId }, { t }) => store.moveBadge(t, passId, { from: 'blank', to: 'valid' }),
			returned: ({ passId }, { t }) => store.moveBadge(t, passId, { from: 'valid', to: 'invalid' }),
		},
	},
}));

// A query library keeps the case of a name such as `netBalance`.
const passTables = `
	create table passes (id text primary key, holder text not null, state text not null, price bigint not null);
	create table wallets (holder text primary key, "netBalance" bigint not null, busy_with text);
	insert into wallets values ('ada', 100, null)`;

const options = {
	needs: { gates: Gates, self: Passes },
	migrations: [{ name: '0001', sql: passTables }],
};

const SETTLED = 'paid';
const { load, setState } = store;

async function credit(t: Writer, holder: string, amount: number): Promise<void> {
	const { balance } = await store.wallet(t, holder);
	await store.setBalance(t, holder, balance + amount);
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
				await store.addPass(t, id, principal.subject);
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
				const setBusy = (t: Writer, by: string | null) => store.setBusy(t, 'ada', by);
				const charge = (t: Writer, fee: number) => store.charge(t, 'ada', fee);
				await s.tx('begin', (t) => setBusy(t, id), { compensate: (_, t) => setBusy(t, null) });
				await s.tx('charge', (t) => charge(t, 5), { compensate: (_, t) => charge(t, -5) });
				const locker = await s.step('occupy', () => call.gates.try.occupy({ id }));
				if (!locker.ok) throw errors.noLocker({});
				await s.tx('end', (t) => setBusy(t, null));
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
