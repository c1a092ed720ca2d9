import { service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Calendar, Referrals, Slot, Visit, Visits } from './contracts.ts';

const migrations = [
	{
		name: '0001-visits',
		sql: `
			create table visits (
				id text primary key,
				patient text not null,
				slot_id text not null,
				starts_at_ms bigint not null,
				status text not null,
				checked_in_at_ms bigint
			);
			create table withdrawals (visit_id text primary key);`,
	},
];

/** A patient who is this late has missed the visit, and loses the session. */
const GRACE_MS = 15 * 60_000;
const DELAY_MAX_MS = 365 * 86_400_000;
const needs = { calendar: Calendar, referrals: Referrals, visits: Visits };
const Withdrawal = z.object({ visitId: z.string() });

export const visits = service(Visits, { needs, migrations }, ({ call, read, saga, tx }) => ({
	queries: {
		mine: async (_, { principal }) => ({
			visits: await read(
				(t) => t.all(Visit)`
					select * from visits where patient = ${principal.subject} order by starts_at_ms desc, id limit 100`,
			),
		}),
	},
	commands: {
		book: ({ slotId, referralId }, { commandId: visitId, principal, errors }) =>
			saga(async (s) => {
				const held = await s.step('hold', () => call.calendar.try.hold({ slotId, visitId }), {
					compensateWith: ({ calendar }) => calendar.release({ visitId }),
				});
				if (!held.ok) throw errors.slotUnavailable({ id: slotId });
				const { startsAtMs } = Slot.parse(held.value);
				const used = await s.step('use', () => call.referrals.try.use({ referralId, visitId }), {
					compensateWith: ({ referrals }) => referrals.giveBack({ visitId }),
				});
				if (!used.ok) throw errors.notCovered({ id: referralId });
				return s.tx('record', async (t) => {
					// The slot may have been withdrawn since it was held.
					const gone = await t.first(
						Withdrawal,
					)`select * from withdrawals where visit_id = ${visitId}`;
					if (gone !== undefined) throw errors.slotUnavailable({ id: slotId });
					watch(t.enqueue.visits.markMissed, visitId, startsAtMs);
					return t.one(Visit)`
						insert into visits (id, patient, slot_id, starts_at_ms, status)
						values (${visitId}, ${principal.subject}, ${slotId}, ${startsAtMs}, 'booked') returning *`;
				});
			}),
		cancel: ({ id }, { principal, errors }) =>
			tx(async (t) => {
				const own = await t.first(
					Visit,
				)`select * from visits where id = ${id} and patient = ${principal.subject}`;
				if (own === undefined || !(await cancel(t, id))) throw errors.notBooked({ id });
				t.emit.cancelled({ visitId: id });
			}),
		checkIn: ({ id }, { errors }) =>
			tx(async (t) => {
				const { changes } = await t.run`
					update visits set status = 'attended', checked_in_at_ms = ${Date.now()}
					where id = ${id} and status = 'booked'`;
				if (changes === 0) throw errors.notBooked({ id });
			}),
		markMissed: ({ id }) =>
			tx(async (t) => {
				const visit = await t.first(
					Visit,
				)`select * from visits where id = ${id} and status = 'booked'`;
				if (visit === undefined) return;
				if (Date.now() < visit.startsAtMs + GRACE_MS)
					watch(t.enqueue.visits.markMissed, id, visit.startsAtMs);
				else await t.run`update visits set status = 'missed' where id = ${id}`;
			}),
	},
	on: {
		calendar: {
			withdrawn: async ({ visitId }, { t }) => {
				await t.run`insert into withdrawals (visit_id) values (${visitId}) on conflict do nothing`;
				if (await cancel(t, visitId)) t.emit.cancelled({ visitId });
			},
		},
	},
}));

type Enqueue = (input: { id: string }, options: { delayMs: number }) => unknown;

/** Looks at a visit again when its patient would be too late, at the latest in a year. */
function watch(enqueue: Enqueue, id: string, startsAtMs: number): void {
	const delayMs = Math.min(Math.max(startsAtMs - Date.now(), 0) + GRACE_MS, DELAY_MAX_MS);
	enqueue({ id }, { delayMs });
}

/** Returns `false` unless the visit was booked. */
async function cancel(t: Writer, id: string): Promise<boolean> {
	const { changes } =
		await t.run`update visits set status = 'cancelled' where id = ${id} and status = 'booked'`;
	return changes > 0;
}
