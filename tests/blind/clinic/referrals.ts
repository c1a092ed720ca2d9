import { type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Referral, Referrals, Visits } from './contracts.ts';

const migrations = [
	{
		name: '0001-referrals',
		sql: `
			create table referrals (
				id text primary key,
				patient text not null,
				doctor text not null,
				status text not null,
				sessions bigint not null,
				sessions_left bigint not null,
				approved_at_ms bigint
			);
			create table uses (visit_id text primary key, referral_id text not null references referrals (id));`,
	},
];

/** A referral lapses unless the clinic approves it within this time. */
const REVIEW_MS = 48 * 3_600_000;
const needs = { referrals: Referrals, visits: Visits };

export const referrals = service(Referrals, { needs, migrations }, ({ read, tx }) => ({
	queries: {
		get: async ({ id }, { principal, errors }) => {
			const referral = await read((t) => find(t, id, principal.subject));
			if (referral === undefined) throw errors.notFound({ id });
			return referral;
		},
	},
	commands: {
		submit: ({ doctor, sessions }, { commandId: id, principal }) =>
			tx(async (t) => {
				t.enqueue.referrals.lapse({ id }, { delayMs: REVIEW_MS });
				return t.one(Referral)`
					insert into referrals (id, patient, doctor, status, sessions, sessions_left)
					values (${id}, ${principal.subject}, ${doctor}, 'submitted', ${sessions}, ${sessions})
					returning *`;
			}),
		approve: ({ id }, { errors }) =>
			tx(async (t) => {
				const { changes } = await t.run`
					update referrals set status = 'approved', approved_at_ms = ${Date.now()}
					where id = ${id} and status = 'submitted'`;
				if (changes === 0) throw errors.notPending({ id });
			}),
		lapse: ({ id }) =>
			tx(async (t) => {
				await t.run`update referrals set status = 'lapsed' where id = ${id} and status = 'submitted'`;
			}),
		use: async ({ referralId: id, visitId }, { principal, errors }) => {
			const patient = principal?.subject ?? '';
			await tx(async (t) => {
				const referral = await find(t, id, patient);
				if (referral?.status !== 'approved' || referral.sessionsLeft === 0)
					throw errors.notCovered({ id });
				await t.run`update referrals set sessions_left = ${referral.sessionsLeft - 1} where id = ${id}`;
				await t.run`insert into uses (visit_id, referral_id) values (${visitId}, ${id})`;
			});
		},
		giveBack: ({ visitId }) => tx((t) => giveBack(t, visitId)),
	},
	on: { visits: { cancelled: ({ visitId }, { t }) => giveBack(t, visitId) } },
}));

function find(t: Reader, id: string, patient: string) {
	return t.first(Referral)`select * from referrals where id = ${id} and patient = ${patient}`;
}

async function giveBack(t: Writer, visitId: string): Promise<void> {
	const use = await t.first(z.object({ referralId: z.string() }))`
		delete from uses where visit_id = ${visitId} returning referral_id`;
	if (use === undefined) return;
	await t.run`update referrals set sessions_left = sessions_left + 1 where id = ${use.referralId}`;
}
