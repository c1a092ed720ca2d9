import { service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Budget, Budgets, Payouts } from './contracts.ts';

const migrations = [
	{
		name: '0001-budgets',
		sql: `
			create table budgets (
				tenant text not null,
				cost_center text not null,
				limit_minor bigint not null,
				reserved_minor bigint not null default 0,
				spent_minor bigint not null default 0,
				primary key (tenant, cost_center)
			);
			create table reservations (
				tenant text not null,
				id text not null,
				cost_center text not null,
				amount_minor bigint not null,
				state text not null,
				primary key (tenant, id)
			);`,
	},
];

const Reservation = z.object({ costCenter: z.string(), amountMinor: z.int() });
const options = { needs: { payouts: Payouts }, migrations };

export const budgets = service(Budgets, options, ({ read, tx, currentTenant }) => {
	async function settle(t: Writer, id: string, state: 'released' | 'spent'): Promise<void> {
		const held = await t.first(Reservation)`
			update reservations set state = ${state}
			where tenant = ${currentTenant()} and id = ${id} and state = 'held' returning *`;
		if (held === undefined) return;
		await t.run`
			update budgets set reserved_minor = reserved_minor - ${held.amountMinor},
				spent_minor = spent_minor + ${state === 'spent' ? held.amountMinor : 0}
			where tenant = ${currentTenant()} and cost_center = ${held.costCenter}`;
	}

	return {
		queries: {
			list: () =>
				read((t) => t.all(Budget)`select * from budgets where tenant = ${currentTenant()}`),
		},
		commands: {
			open: ({ costCenter, limitMinor }, { errors }) =>
				tx(async (t) => {
					const { changes } = await t.run`
						insert into budgets (tenant, cost_center, limit_minor)
						values (${currentTenant()}, ${costCenter}, ${limitMinor}) on conflict do nothing`;
					if (changes === 0) throw errors.conflict({ costCenter });
				}),
			shift: ({ from, to, amountMinor }, { errors }) =>
				tx(async (t) => {
					const taken = await t.run`
						update budgets set limit_minor = limit_minor - ${amountMinor}
						where tenant = ${currentTenant()} and cost_center = ${from}
						and limit_minor - reserved_minor - spent_minor >= ${amountMinor}`;
					if (taken.changes === 0) throw errors.overBudget({ costCenter: from });
					const given = await t.run`
						update budgets set limit_minor = limit_minor + ${amountMinor}
						where tenant = ${currentTenant()} and cost_center = ${to}`;
					if (given.changes === 0) throw errors.notFound({ costCenter: to });
				}),
			reserve: ({ submissionId, costCenter, amountMinor }, { errors }) =>
				tx(async (t) => {
					const tenant = currentTenant();
					const known = await t.first(Reservation)`
						select * from reservations where tenant = ${tenant} and id = ${submissionId}`;
					if (known !== undefined) return;
					const { changes } = await t.run`
						update budgets set reserved_minor = reserved_minor + ${amountMinor}
						where tenant = ${tenant} and cost_center = ${costCenter}
						and limit_minor - reserved_minor - spent_minor >= ${amountMinor}`;
					if (changes === 0) throw errors.overBudget({ costCenter });
					await t.run`
						insert into reservations
						values (${tenant}, ${submissionId}, ${costCenter}, ${amountMinor}, 'held')`;
				}),
			release: ({ submissionId }) => tx((t) => settle(t, submissionId, 'released')),
		},
		on: { payouts: { transferred: ({ submissionId }, { t }) => settle(t, submissionId, 'spent') } },
	};
});
