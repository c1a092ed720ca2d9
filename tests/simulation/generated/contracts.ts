import { contract, stream } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ accountId: z.string().max(40) });
const Amount = ById.extend({ amount: z.int().min(1).max(5) });
const Named = ById.extend({ name: z.string(), changeId: z.string() });

export const Account = z.object({ id: z.string(), balance: z.int() });

const byId = { input: ById, auth: 'teller' };
const paying = { input: Amount, errors: { declined: ById }, auth: 'teller' };

/** Most commands have one typical bug each. A test calls only some of them. */
export const Bank = contract('bank', {
	version: 1,
	queries: {
		silence: { output: stream(Account), auth: 'teller' },
		getCached: { ...byId, output: Account.nullable() },
		getCachedBriefly: { ...byId, output: Account.nullable() },
	},
	commands: {
		drawPrize: byId,
		think: { auth: 'teller', timeoutMs: 60_000, idempotent: true },
		open: { ...byId, output: Account },
		deposit: paying,
		withdrawWithGuard: paying,
		withdrawAfterCheck: paying,
		withdrawFromStaleBalance: paying,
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
		withdrawAfterTwoReads: paying,
		closeWithFeeOnce: byId,
		depositInSaga: paying,
		depositIfKnown: paying,
		withdrawWithWrongCompensation: paying,
		reportLater: byId,
		reportIfFunded: { input: ById },
		applyBeforeRecord: byId,
		raiseBalance: paying,
		withdrawDismissed: paying,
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
		rename: { input: ById.extend({ name: z.string() }), auth: 'teller' },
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
		renamed: { data: Named, key: 'changeId' },
		applied: { data: z.object({ memberId: z.string() }), key: 'memberId' },
		closed: { data: ById, key: 'accountId' },
		stamped: { data: ById, key: 'accountId' },
	},
});

export const Audit = contract('audit', {
	version: 1,
	commands: { note: { input: ById }, forget: { input: ById }, fail: { input: ById } },
});
