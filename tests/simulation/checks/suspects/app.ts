// A correct app. Tests plant a bug by replacing a piece of this file.
import { app, type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Bookings, Seats } from './index.ts';

const seatTables = `
	create table halls (id text primary key, free bigint not null);
	insert into halls values ('hall-1', 0);
	create table charges (booking_id text not null, amount bigint not null);
	create table tickets (id text primary key, booking_id text not null)`;

const seats = service(
	Seats,
	{ needs: { bookings: Bookings }, migrations: [{ name: '0001', sql: seatTables }] },
	({ tx }) => ({
		commands: {
			take: ({ id }, { errors }) =>
				tx(async (t) => {
					const { changes } =
						await t.run`update halls set free = free - 1 where id = ${id} and free > 0`;
					if (changes === 0) throw errors.soldOut({ id });
				}),
			giveBack: ({ id }) =>
				tx(async (t) => {
					await t.run`update halls set free = free + 1 where id = ${id}`;
				}),
			grow: ({ id }) =>
				tx(async (t) => {
					await t.run`update halls set free = 10 where id = ${id}`;
				}),
			charge: ({ id, amount }) =>
				tx(async (t) => {
					await t.run`insert into charges values (${id}, ${amount})`;
				}),
		},
		on: {
			bookings: {
				confirmed: ({ id }, { t }) =>
					t.run`insert into tickets values (${crypto.randomUUID()}, ${id})`,
			},
		},
	}),
);

const bookingTables = `
	create table bookings (id text primary key, state text not null, period bigint not null);
	create table lockers (booking_id text);
	create table queue (id text primary key);
	create table totals (guests bigint not null);
	insert into totals values (0)`;

const options = {
	needs: { seats: Seats, self: Bookings },
	migrations: [{ name: '0001', sql: bookingTables }],
};

const later = { delayMs: 2_000 };

const Booking = z.object({ state: z.string(), period: z.int() });
const load = (t: Reader, id: string) => t.one(Booking)`select * from bookings where id = ${id}`;
const queued = (t: Reader) => t.all(z.object({ id: z.string() }))`select id from queue`;

const bookings = service(Bookings, options, ({ tx, read, saga, call }) => ({
	commands: {
		ping: () => {},
		create: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into bookings values (${id}, 'new', 1)`;
				await t.run`insert into lockers values (${id})`;
			}),
		confirm: ({ id }) =>
			tx(async (t) => {
				const { changes } =
					await t.run`update bookings set state = 'confirmed' where state = 'new' and id = ${id}`;
				if (changes > 0) t.emit.confirmed({ id });
			}),
		leave: ({ id }) =>
			tx(async (t) => {
				const gone = await t.run`delete from bookings where id = ${id}`;
				await t.run`update totals set guests = guests - ${gone.changes}`;
			}),
		hold: (input) => tx((t) => void t.enqueue.self.expire(input, later)),
		expire: ({ id }) =>
			tx(async (t) => {
				const expired =
					await t.run`update bookings set state = 'expired' where id = ${id} and state = 'new'`;
				if (expired.changes === 0) return;
				await t.run`update lockers set booking_id = null where booking_id = ${id}`;
			}),
		ask: () =>
			saga(async (s) => {
				await s.wait('consent', z.object({}), { timeoutMs: 500 });
				await s.tx('count', async (t) => {
					await t.run`update totals set guests = guests + 1`;
				});
			}),
		queue: async ({ id }) => {
			if ((await read(queued)).length > 0) return;
			await tx(async (t) => {
				if ((await queued(t)).length > 0) return;
				await t.run`insert into queue (id) values (${id}) on conflict do nothing`;
			});
		},
		offer: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into bookings values (${id}, 'new', 1)`;
				t.enqueue.self.lapse({ id }, later);
			}),
		lapse: ({ id }) =>
			tx(async (t) => {
				if ((await load(t, id)).state !== 'new') return;
				await t.run`update bookings set state = 'lapsed' where id = ${id}`;
			}),
		apply: ({ id }) => tx(async (t) => void (await t.startSaga.review({ id }, { id }))),
		withdraw: ({ id }) => tx(async (t) => void (await t.cancelSaga(id, 'withdrawn'))),
		review: ({ id }) =>
			saga(async (s) => {
				const hall = { id: 'hall-1' };
				await s.step('reserve', () => call.seats.take(hall), {
					compensateWith: ({ seats }) => seats.giveBack(hall),
				});
				await s.step('fee', () => call.seats.charge({ id, amount: 5 }), {
					compensateWith: ({ seats }) => seats.charge({ id, amount: -5 }),
				});
				const approval = await s.wait('approval', z.object({}), { timeoutMs: 2_000 });
				if (!approval) await s.step('refund', () => call.seats.charge({ id, amount: -5 }));
				if (!approval) await s.step('release', () => call.seats.giveBack(hall));
				await s.tx('decide', async (t) => {
					await t.run`update bookings set state = ${approval ? 'approved' : 'declined'} where id = ${id}`;
				});
			}),
		book: async ({ id }) => {
			const seat = await call.seats.try.take({ id });
			if (!seat.ok) return;
			await tx((t) => t.emit.confirmed({ id }));
		},
		issue: () =>
			saga(async (s) => {
				const id = await s.tx('draw', () => crypto.randomUUID());
				await s.tx('create', async (t) => {
					await t.run`insert into bookings values (${id}, 'new', 1)`;
				});
				await s.tx('confirm', (t) => t.emit.confirmed({ id }));
			}),
	},
}));

export default app('suspects', [seats, bookings]);
