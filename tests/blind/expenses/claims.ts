import { type Reader, service, type Writer } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { Budgets, Claim, Claims, largestAmountMinor, Payouts, Spending } from './contracts.ts';

const migrations = [
	{
		name: '0001-claims',
		sql: `
			create table claims (
				claim_id text primary key,
				tenant text not null,
				employee text not null,
				cost_center text not null,
				status text not null default 'draft',
				total_minor bigint not null default 0,
				submission_id text unique
			);
			create table items (
				id text primary key,
				claim_id text not null references claims (claim_id),
				description text not null,
				amount_minor bigint not null
			);
			create table submissions (id text primary key, claim_id text not null, denial text);`,
	},
];

const spending = projection('spending', {
	version: 1,
	tables: {
		centers: {
			columns: `tenant text, cost_center text, total_minor bigint not null,
				last_paid_at_ms bigint not null, primary key (tenant, cost_center)`,
		},
	},
	from: { claims: Claims },
	on: {
		claims: {
			paid: ({ costCenter, amountMinor }, { t, tables, ...event }) => t.run`
				insert into ${tables.centers} as center
				values (${event.tenant}, ${costCenter}, ${amountMinor}, ${event.emittedAtMs})
				on conflict (tenant, cost_center) do update
				set total_minor = center.total_minor + excluded.total_minor,
					last_paid_at_ms = excluded.last_paid_at_ms`,
		},
	},
});

const decisionMs = 3 * 86_400_000;
const Row = Claim.extend({ submissionId: z.string().optional() });
const options = {
	needs: { budgets: Budgets, payouts: Payouts },
	migrations,
	projections: [spending],
};

export const claims = service(Claims, options, ({ call, read, tx, saga, currentTenant }) => {
	const find = (t: Reader, claimId: string) => t.first(Row)`
		select * from claims where tenant = ${currentTenant()} and claim_id = ${claimId}`;
	const claimsOf = (t: Reader, employee: string) => t.all(Claim)`
		select * from claims where tenant = ${currentTenant()} and employee = ${employee}`;
	const report = (t: Reader) => t.all(Spending)`
		select * from ${spending.tables.centers} where tenant = ${currentTenant()}`;

	return {
		queries: {
			mine: (_, { principal }) => read((t) => claimsOf(t, principal.subject)),
			spending: () => read(report),
		},
		commands: {
			create: ({ costCenter }, { commandId, principal }) =>
				tx(
					(t) => t.one(Claim)`
					insert into claims (claim_id, tenant, employee, cost_center)
					values (${commandId}, ${currentTenant()}, ${principal.subject}, ${costCenter}) returning *`,
				),
			addItem: async ({ claimId, description, amountMinor }, { commandId, principal, errors }) => {
				return tx(async (t) => {
					const claim = await find(t, claimId);
					if (claim?.employee !== principal.subject) throw errors.notFound({ claimId });
					if (claim.status !== 'draft') throw errors.wrongStatus({ status: claim.status });
					const totalMinor = claim.totalMinor + amountMinor;
					if (totalMinor > largestAmountMinor) throw errors.tooLarge({ claimId });
					await t.run`insert into items values (${commandId}, ${claimId}, ${description}, ${amountMinor})`;
					return t.one(Claim)`
						update claims set total_minor = ${totalMinor} where claim_id = ${claimId} returning *`;
				});
			},
			submit: async ({ claimId }, { commandId, principal, errors }) => {
				await tx(async (t) => {
					const claim = await find(t, claimId);
					if (claim?.employee !== principal.subject) throw errors.notFound({ claimId });
					if (claim.status !== 'draft') throw errors.wrongStatus({ status: claim.status });
					if (claim.totalMinor === 0) throw errors.empty({ claimId });
					await t.run`
						update claims set status = 'submitted', submission_id = ${commandId}
						where claim_id = ${claimId}`;
					await t.run`insert into submissions (id, claim_id) values (${commandId}, ${claimId})`;
					await t.startSaga.process({ claimId }, { id: commandId });
				});
			},
			decide: async ({ claimId, decision }, { principal, errors }) => {
				await tx(async (t) => {
					const claim = await find(t, claimId);
					if (claim === undefined) throw errors.notFound({ claimId });
					if (claim.employee === principal.subject) throw errors.forbidden({ claimId });
					if (claim.status !== 'submitted' || claim.submissionId === undefined) {
						throw errors.wrongStatus({ status: claim.status });
					}
					await t.run`update claims set status = ${decision} where claim_id = ${claimId}`;
					await t.signal(claim.submissionId, 'decided');
				});
			},
			process: ({ claimId }, { commandId: submissionId, errors }) =>
				saga(async (s) => {
					const loaded = await s.tx('load', async (t) => {
						const claim = await find(t, claimId);
						if (claim?.submissionId !== submissionId) throw errors.notFound({ claimId });
						return claim;
					});
					const { employee, costCenter, totalMinor: amountMinor } = loaded;
					const reserve = () => call.budgets.try.reserve({ submissionId, costCenter, amountMinor });
					const reserved = await s.step('reserve', reserve, {
						compensateWith: ({ budgets }) => budgets.release({ submissionId }),
					});
					if (!reserved.ok) {
						await s.tx('over budget', (t) => deny(t, submissionId, 'over budget'));
						throw errors.denied({ reason: 'over budget' });
					}
					await s.wait('decided', z.null(), { timeoutMs: decisionMs });
					const isApproved = await s.tx('review', async (t) => {
						const claim = await find(t, claimId);
						if (claim?.status === 'approved') return true;
						await deny(t, submissionId, 'not approved');
						return false;
					});
					if (!isApproved) throw errors.denied({ reason: 'not approved' });
					const payout = { submissionId, employee, amountMinor };
					const ordered = await s.step('order', () => call.payouts.try.order(payout));
					if (!ordered.ok) {
						await s.tx('no account', (t) => deny(t, submissionId, 'no account'));
						throw errors.denied({ reason: 'no account' });
					}
					await s.tx('record', async (t) => {
						await t.run`
							update claims set status = 'ordered'
							where submission_id = ${submissionId} and status = 'approved'`;
					});
				}),
		},
		on: {
			payouts: {
				transferred: async ({ submissionId }, { t }) => {
					const claim = await t.first(Claim)`
						update claims set status = 'paid'
						where submission_id = ${submissionId} and status in ('approved', 'ordered') returning *`;
					if (claim === undefined) return;
					const { claimId, costCenter, totalMinor } = claim;
					t.emit.paid({ claimId, costCenter, amountMinor: totalMinor });
				},
			},
		},
	};
});

/** Ends a submission. Unless a manager has rejected the claim, its author may submit it again. */
async function deny(t: Writer, submissionId: string, reason: string): Promise<void> {
	await t.run`update submissions set denial = ${reason} where id = ${submissionId}`;
	await t.run`
		update claims set status = 'draft', submission_id = null
		where submission_id = ${submissionId} and status <> 'rejected'`;
}
