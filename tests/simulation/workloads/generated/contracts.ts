import { contract, stream } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ accountId: z.string().max(40) });
const Amount = ById.extend({ amount: z.int().min(1).max(5) });
export const Account = z.object({ id: z.string(), balance: z.int() });

const byId = { input: ById, auth: 'teller' };
const paying = { input: Amount, errors: { declined: ById }, auth: 'teller' };

/** Most commands have one typical bug each. A test calls only some of them. */
export const Bank = contract('bank', {
	version: 1,
	queries: {
		silence: { output: stream(Account), auth: 'teller' },
	},
	commands: {
		drawPrize: byId,
		think: { auth: 'teller', timeoutMs: 60_000, idempotent: true },
		open: { ...byId, output: Account },
		deposit: paying,
		withdrawWithGuard: paying,
		withdrawAfterCheck: paying,
		withdrawIfUnchanged: paying,
		withdrawDespiteGuard: paying,
		withdrawAndReport: { ...paying, output: z.object({ isPaid: z.boolean() }) },
		closeWithFee: byId,
		joinWithBonus: byId,
		joinWithBonusOnce: byId,
		depositAndOpen: paying,
		openUnchecked: byId,
		closeWithFeeAgain: byId,
		closeWithLaterFee: byId,
		closeWithFeeOnce: byId,
		reportLater: byId,
		reportIfFunded: { input: ById },
		withdrawAfterCall: paying,
		withdrawInSaga: paying,
		withdrawWithoutCompensation: paying,
		depositWithRandomKey: paying,
		depositDespiteError: paying,
		depositDeclaredIdempotent: { ...paying, idempotent: true },
		depositFromVariable: paying,
		depositUnlessSeen: paying,
		depositByChance: paying,
		freeze: byId,
		close: byId,
		stamp: byId,
		enqueueFailing: byId,
		askForRate: byId,
		redeem: {
			...byId,
			input: z.object({ code: z.string() }),
			errors: { unknownCode: z.object({}) },
		},
		thaw: { input: ById },
	},
	events: {
		closed: { data: ById, key: 'accountId' },
		stamped: { data: ById, key: 'accountId' },
	},
});

export const Audit = contract('audit', {
	version: 1,
	commands: { note: { input: ById }, forget: { input: ById }, fail: { input: ById } },
});
