import { contract } from 'flotilla';
import { z } from 'zod';

const Loan = z.object({ loanId: z.uuid() });

export const Loans = contract('loans', {
	version: 1,
	commands: {
		borrow: { output: Loan, auth: 'reader' },
		renew: { input: Loan, errors: { notFound: Loan }, auth: 'reader' },
		remind: { input: Loan },
		collect: { input: Loan, output: z.object({ pin: z.string() }), secret: ['pin'] },
		archive: {},
	},
	events: { borrowed: { data: Loan, key: 'loanId' } },
});

export const Letters = contract('letters', { version: 1 });
