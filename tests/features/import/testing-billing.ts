import { type ExternalApiOptions, externalApi } from '@flotilla/gateway/external';
import { app, contract, service, stream } from 'flotilla';
import { z } from 'zod';

const Charge = z.object({ order: z.string(), isUrgent: z.boolean().default(false) });
const Rate = z.object({ rate: z.number() });

export const Bank = contract('bank', {
	version: 1,
	http: { version: 'none', credentials: [{ header: 'X-Key' }] },
	queries: {
		rate: { auth: 'public', http: 'GET /rate', output: Rate },
		rates: { auth: 'public', http: 'GET /rates', output: stream(Rate) },
	},
	commands: {
		charge: {
			auth: 'public',
			http: 'POST /charges',
			input: Charge,
			deduplicatedBy: { header: 'Idempotency-Key' },
			errors: { declined: z.object({}) },
		},
		book: { auth: 'public', http: 'POST /bookings', input: Charge, output: Rate },
		notify: { auth: 'public', http: 'POST /notices', input: Charge },
	},
});

const command = { auth: 'public', input: Charge } as const;
export const Billing = contract('billing', {
	version: 1,
	queries: {
		rate: { auth: 'public', output: Rate },
		rates: { auth: 'public', output: stream(Rate) },
	},
	commands: {
		later: command,
		bookLater: { input: Charge },
		inSteps: command,
		notify: command,
		together: { input: Charge },
	},
});

const billing = service(
	Billing,
	{ needs: { bank: Bank }, migrations: [] },
	({ call, tx, saga, atomic }) => ({
		queries: { rate: () => call.bank.rate(), rates: () => call.bank.rates() },
		commands: {
			later: (input) => tx((t) => void t.enqueue.bank.charge(input)),
			bookLater: (input) => tx((t) => void t.enqueue.bank.book(input)),
			inSteps: (input) => saga((s) => s.step('charge', () => call.bank.charge(input))),
			notify: (input) => call.bank.notify(input),
			together: (input) => atomic(() => call.bank.charge(input)),
		},
	}),
);

export const billingApp = (options?: ExternalApiOptions) =>
	app('billing', [billing, externalApi(Bank, options)]);

export default billingApp();
