import type { Mutant } from './mutant.ts';

/** Bugs that a language model wrote without knowledge of the bank and the tests. */
export const blindBugs: readonly Mutant[] = [
	{
		name: 'a cancelled checkout is not compensated',
		story: 'The event of a cancellation releases everything, so the saga need not.',
		file: 'examples/shop/orders/src/checkout-saga.ts',
		changes: [["if (status !== 'confirmed') throw", "if (status === 'rejected') throw"]],
		simulations: ['orders are cancelled during their checkout'],
	},
	{
		name: 'a refund keeps the credit',
		story: 'The ledger books the refund, so the wallet has it.',
		file: 'examples/shop/payments/src/credit.ts',
		changes: [['\tawait addCredit(t, spent.userId, spent.amountMinor);\n', '']],
		simulations: ['gift cards are redeemed once'],
	},
	{
		name: 'a release keeps its reservations',
		story: 'The count of reserved pieces decides, and the rows are history.',
		file: 'examples/shop/products/src/stock.ts',
		changes: [['await t.run`delete from reservations', 'void `delete from reservations']],
		simulations: ['orders are cancelled during their checkout'],
	},
	{
		name: 'a full wallet swallows the card',
		story: 'A wallet that rejects a deposit is at its limit, so the limit is the result.',
		file: 'examples/shop/wallets/src/wallets.ts',
		changes: [
			['throw errors.walletFull(given.error.data)', 'return { balance: given.error.data.limit }'],
		],
		simulations: ['gift cards are redeemed once'],
	},
	{
		name: 'a failed mail counts as sent',
		story: 'The mail server asks for a retry with 429.',
		file: 'examples/shop/mailer/src/service.ts',
		changes: [['if (!response.ok) throw', 'if (response.status === 429) throw']],
		simulations: ['customers get their receipts'],
	},
	{
		name: 'cash report without its fence',
		story: 'The report holds the lock, so no other one runs.',
		file: 'examples/shop/mailer/src/cash-report.ts',
		changes: [['\t\tawait t.fence(held);\n', '']],
		simulations: ['a late cash report is not recorded'],
	},
	{
		name: 'a declined payment spends credit',
		story: 'A rejection rolls its transaction back.',
		file: 'examples/shop/payments/src/service.ts',
		changes: [
			[
				"\tif (state === 'declined') return state;\n\tif (userId !== undefined) await spendCredit(t, { orderId, userId, amountMinor: creditMinor });\n",
				"\tif (userId !== undefined) await spendCredit(t, { orderId, userId, amountMinor: creditMinor });\n\tif (state === 'declined') return state;\n",
			],
		],
		simulations: ['credit pays only for confirmed orders'],
	},
	{
		name: 'effect of the last attempt only',
		story: 'The last attempt reached no instance, so the call had no effect.',
		file: 'packages/flotilla/src/call/until-response.ts',
		changes: [
			[
				"const effect = isUncertain && last.effect === 'none' ? 'unknown' : last.effect;",
				'const effect = last.effect;',
			],
		],
		simulations: ['an error reports its effect correctly'],
	},
	{
		name: 'a rejection ignores the recorded result',
		story: 'The key had no record when the command began, so its rejection is the result.',
		file: 'packages/flotilla/src/work/command.ts',
		changes: [
			[
				"\t\tif ('recorded' in outcome) return this.#replay(call, run, outcome.recorded);\n\t\tthrow error;",
				'\t\tthrow error;',
			],
		],
		simulations: ['all copies of a command get the same result'],
	},
	{
		name: 'a saga misses one signal before its pause',
		story: 'The count of signals includes the one for which the saga waits.',
		file: 'packages/flotilla/src/features/sagas/store/rows.ts',
		changes: [['case when signals > ', 'case when signals - 1 > ']],
		simulations: ['a signal wakes a saga that is about to wait'],
	},
	{
		name: 'commit forgotten after the first confirmation',
		story: 'One participant has committed, so the others have the message too.',
		file: 'packages/flotilla/src/features/two-phase-commit/coordinator.ts',
		changes: [
			[
				'await Promise.all(\n\t\t\t\tparticipants.map',
				'await Promise.any(\n\t\t\t\tparticipants.map',
			],
		],
		simulations: ['a participant that missed a commit learns it later'],
	},
	{
		name: 'raft: vote lost in a compaction',
		story: 'A snapshot comes from a decided term, so its election is over.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [['term: this.term, votedFor: this.#votedFor', 'term: this.term, votedFor: NOBODY']],
		simulations: [],
		schedule: ['raft/raft.test.ts', 'a voter that compacts its log and restarts keeps its vote'],
	},
];
