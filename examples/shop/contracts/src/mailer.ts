import { contract } from 'flotilla';
import { z } from 'zod';

export const Mailer = contract('mailer', {
	version: 1,
	description: 'Writes to customers, and to the operator.',
	commands: {
		receipt: {
			description: 'Sends the receipt of an order to the customer on whose behalf it is called.',
			input: z.object({ orderId: z.string() }),
			// The mail server knows by its id a mail that it has already got.
			idempotent: true,
		},
		reportCash: {
			description:
				'Mails the cash, and its change since the last report, to the operator. Also runs each morning.',
			http: 'POST /cash-reports',
			auth: 'operator',
		},
		sendCashReport: {
			description: 'Sends a report that has been recorded.',
			input: z.object({ number: z.int(), cashMinor: z.int(), changeMinor: z.int() }),
			idempotent: true,
		},
	},
});
