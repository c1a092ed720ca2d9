import { contract } from 'flotilla';
import { z } from 'zod';

// Operations without `http` are for other services, jobs and schedules.

export const largestAmountMinor = 10_000_000;
const amountMinor = z.int().min(1).max(largestAmountMinor);
const costCenter = z.string().regex(/^[A-Z]{2,8}$/);
const text = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,255}$/u);
const submissionId = z.uuid();

const ByCenter = z.object({ costCenter });
const Used = z.object({ reservedMinor: z.int(), spentMinor: z.int() });
export const Budget = Used.extend({ costCenter, limitMinor: z.int() });

export const Budgets = contract('budgets', {
	version: 1,
	queries: { list: { output: z.array(Budget), http: 'GET /budgets', auth: 'employee' } },
	commands: {
		open: {
			input: z.object({ costCenter, limitMinor: amountMinor }),
			errors: { conflict: ByCenter },
			http: 'POST /budgets',
			auth: 'finance',
		},
		shift: {
			description: 'Moves unused budget to another cost center.',
			input: z.object({ from: costCenter, to: costCenter, amountMinor }),
			errors: { notFound: ByCenter, overBudget: ByCenter },
			http: 'POST /budget-shifts',
			auth: 'finance',
		},
		reserve: {
			input: z.object({ submissionId, costCenter, amountMinor }),
			errors: { overBudget: ByCenter },
		},
		release: { input: z.object({ submissionId }) },
	},
});

const ByClaim = z.object({ claimId: z.uuid() });
const Status = z.enum(['draft', 'submitted', 'approved', 'rejected', 'ordered', 'paid']);
const wrongStatus = z.object({ status: Status });
const Header = ByClaim.extend({ employee: z.string(), costCenter });
export const Claim = Header.extend({ status: Status, totalMinor: z.int() });
export const Spending = ByCenter.extend({ totalMinor: z.int(), lastPaidAtMs: z.int() });

export const Claims = contract('claims', {
	version: 1,
	queries: {
		mine: { output: z.array(Claim), http: 'GET /claims', auth: 'employee' },
		spending: { output: z.array(Spending), http: 'GET /spending', auth: 'finance' },
	},
	commands: {
		create: { input: ByCenter, output: Claim, http: 'POST /claims', auth: 'employee' },
		addItem: {
			input: ByClaim.extend({ description: text, amountMinor: amountMinor.max(500_000) }),
			output: Claim,
			errors: { notFound: ByClaim, wrongStatus, tooLarge: ByClaim },
			http: 'POST /claims/{claimId}/items',
			auth: 'employee',
		},
		submit: {
			input: ByClaim,
			errors: { notFound: ByClaim, wrongStatus, empty: ByClaim },
			http: 'POST /claims/{claimId}/submission',
			auth: 'employee',
		},
		decide: {
			input: ByClaim.extend({ decision: z.enum(['approved', 'rejected']) }),
			errors: { notFound: ByClaim, wrongStatus, forbidden: ByClaim },
			http: 'POST /claims/{claimId}/decision',
			auth: 'manager',
		},
		process: { input: ByClaim, errors: { notFound: ByClaim, denied: z.object({ reason: text }) } },
	},
	events: { paid: { data: ByClaim.extend({ costCenter, amountMinor }), key: 'claimId' } },
});

export const Payouts = contract('payouts', {
	version: 1,
	commands: {
		setAccount: {
			input: z.object({ iban: z.string().regex(/^[A-Z]{2}\d{2}[A-Z0-9]{11,30}$/) }),
			http: 'PUT /account',
			auth: 'employee',
		},
		closeBatch: {
			description: 'Puts the open payouts into a batch for the bank. Also runs every night.',
			output: z.object({ payouts: z.int(), totalMinor: z.int() }),
			http: 'POST /batches',
			auth: 'finance',
		},
		closeAllBatches: {},
		order: {
			input: z.object({ submissionId, employee: text, amountMinor }),
			errors: { noAccount: z.object({}) },
		},
	},
	events: { transferred: { data: z.object({ submissionId }), key: 'submissionId' } },
});
