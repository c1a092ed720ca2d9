import {
	Mailer,
	type Order,
	Orders,
	orderNumber,
	type Paid,
	Payments,
	Users,
} from '@shop/contracts';
import { FlotillaError, type Service, service } from 'flotilla';
import { locks } from 'flotilla/locks';
import { migrations, reportCash } from './cash-report.ts';

export interface MailerOptions {
	/** The address of the mail server, which takes mails as JSON. */
	readonly mailUrl: string;
}

/**
 * Sends a receipt for each confirmed order. A subscriber is in a transaction and cannot call anybody, so it
 * enqueues a job; its command may work outside, and is called until the mail server has the mail.
 */
export function mailer({ mailUrl }: MailerOptions): Service {
	const needs = { mailer: Mailer, orders: Orders, payments: Payments, users: Users };

	const post = async (idempotencyKey: string, mail: object, signal: AbortSignal): Promise<void> => {
		const headers = { 'content-type': 'application/json', 'idempotency-key': idempotencyKey };
		const response = await fetch(mailUrl, {
			method: 'POST',
			headers,
			body: JSON.stringify(mail),
			signal,
		});
		if (!response.ok) throw new Error(`the mail server returned ${response.status}`);
	};

	return service(Mailer, { needs, migrations, uses: [locks] }, (environment) => ({
		commands: {
			receipt: async ({ orderId }, { principal, signal }) => {
				if (principal === undefined) {
					throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', 'A receipt is for a customer.');
				}
				const order = await environment.call.orders.get({ id: orderId });
				const customer = await environment.call.users.try.get({ id: principal.subject });
				// The customer has been erased.
				if (!customer.ok) return;
				const { email, name } = customer.value;
				const paid = await environment.call.payments.paid({ orderId });
				await post(
					`receipt-${order.id}`,
					{
						to: email,
						subject: `Your order ${orderNumber(order.id)}`,
						text: receiptOf(order, paid, name),
					},
					signal,
				);
			},

			reportCash: () => reportCash(environment),

			sendCashReport: ({ number, cashMinor, changeMinor }, { signal }) => {
				const text = `Cash: ${euros(cashMinor)}\nSince the last report: ${euros(changeMinor)}`;
				return post(
					`cash-report-${number}`,
					{ to: 'operator@shop.example', subject: `Cash report ${number}`, text },
					signal,
				);
			},
		},

		schedules: { reportCash: { cron: '0 6 * * *', timeZone: 'UTC' } },

		on: {
			orders: { confirmed: ({ orderId }, { t }) => t.enqueue.mailer.receipt({ orderId }) },
		},
	}));
}

function receiptOf({ id, lines, total }: Order, { credit, cash }: Paid, name: string): string {
	const bought = lines.map(
		({ sku, quantity, price }) => `${quantity} x ${sku}, ${euros(price.amountMinor * quantity)}`,
	);
	const parts = [
		`Gift credit: ${euros(credit.amountMinor)}`,
		`Charged: ${euros(cash.amountMinor)}`,
	];
	return [
		`Dear ${name},`,
		'',
		...bought,
		`Total: ${euros(total.amountMinor)}`,
		...(credit.amountMinor > 0 ? parts : []),
		'',
		`Order ${orderNumber(id)}`,
	].join('\n');
}

function euros(amountMinor: number): string {
	return `${(amountMinor / 100).toFixed(2)} EUR`;
}
