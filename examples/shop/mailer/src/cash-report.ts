import type { Mailer, Payments } from '@shop/contracts';
import type { Environment, Migration } from 'flotilla';
import type { locks } from 'flotilla/locks';
import { z } from 'zod';

export const migrations: readonly Migration[] = [
	{
		name: '0001-cash-reports',
		sql: 'create table cash_reports (number bigint primary key, cash_minor bigint not null)',
	},
];

const ReportRow = z.object({ number: z.int(), cashMinor: z.int() });

type Needs = { readonly mailer: typeof Mailer; readonly payments: typeof Payments };

/**
 * Reports the cash, and its change since the last report. The cash comes from another service, so no transaction can cover
 * both steps. Without the lock and its fence, a slow report would follow a newer one, and show a loss that never happened.
 */
export async function reportCash({
	lock,
	call,
	tx,
}: Environment<typeof Mailer, Needs, typeof locks>): Promise<void> {
	await using held = await lock('cash report');
	const { accounts } = await call.payments.ledger();
	const cashMinor = accounts.find(({ name }) => name === 'cash')?.balance.amountMinor ?? 0;
	return tx(async (t) => {
		await t.fence(held);
		const last = await t.first(ReportRow)`select * from cash_reports order by number desc limit 1`;
		const number = (last?.number ?? 0) + 1;
		await t.run`insert into cash_reports (number, cash_minor) values (${number}, ${cashMinor})`;
		t.enqueue.mailer.sendCashReport({
			number,
			cashMinor,
			changeMinor: cashMinor - (last?.cashMinor ?? 0),
		});
	});
}
