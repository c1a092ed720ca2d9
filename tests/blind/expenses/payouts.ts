import { type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Payouts } from './contracts.ts';

const migrations = [
	{
		name: '0001-payouts',
		sql: `
			create table accounts (tenant text, employee text, iban text not null, primary key (tenant, employee));
			create table batches (id text primary key, tenant text not null, total_minor bigint not null);
			create table payouts (
				tenant text not null,
				id text not null,
				iban text not null,
				amount_minor bigint not null,
				batch_id text references batches (id),
				primary key (tenant, id)
			);`,
	},
];

const Account = z.object({ iban: z.string() });
const Payout = z.object({ id: z.string(), amountMinor: z.int() });
const Tenant = z.object({ tenant: z.string() });
const options = { needs: { self: Payouts }, migrations };

export const payouts = service(Payouts, options, (environment) => {
	const { tx, currentTenant } = environment;
	const openPayouts = (t: Reader) => t.all(Payout)`
		select * from payouts where tenant = ${currentTenant()} and batch_id is null limit 500`;

	return {
		commands: {
			setAccount: ({ iban }, { principal }) =>
				tx(async (t) => {
					await t.run`
						insert into accounts values (${currentTenant()}, ${principal.subject}, ${iban})
						on conflict (tenant, employee) do update set iban = excluded.iban`;
				}),
			order: ({ submissionId, employee, amountMinor }, { errors }) =>
				tx(async (t) => {
					const account = await t.first(Account)`
						select iban from accounts where tenant = ${currentTenant()} and employee = ${employee}`;
					if (account === undefined) throw errors.noAccount({});
					await t.run`
						insert into payouts (tenant, id, iban, amount_minor)
						values (${currentTenant()}, ${submissionId}, ${account.iban}, ${amountMinor})
						on conflict do nothing`;
				}),
			closeBatch: async (_, { commandId }) => {
				return tx(async (t) => {
					let totalMinor = 0;
					const open = await openPayouts(t);
					if (open.length === 0) return { payouts: 0, totalMinor };
					for (const payout of open) totalMinor += payout.amountMinor;
					await t.run`insert into batches values (${commandId}, ${currentTenant()}, ${totalMinor})`;
					for (const { id } of open) {
						await t.run`
							update payouts set batch_id = ${commandId}
							where tenant = ${currentTenant()} and id = ${id}`;
						t.emit.transferred({ submissionId: id });
					}
					return { payouts: open.length, totalMinor };
				});
			},
			closeAllBatches: () =>
				tx(async (t) => {
					const due = await t.all(
						Tenant,
					)`select distinct tenant from payouts where batch_id is null`;
					for (const { tenant } of due) t.enqueue.self.closeBatch(undefined, { tenant });
				}),
		},
		schedules: { closeAllBatches: { cron: '0 2 * * *', timeZone: 'Europe/Berlin' } },
	};
});
