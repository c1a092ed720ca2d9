import { contract } from 'flotilla';
import { replicatedStateMachine } from 'flotilla/byzantine';
import { z } from 'zod';

const Code = z.object({ code: z.string().max(20) });

export const Vouchers = contract('vouchers', {
	version: 1,
	commands: {
		sell: { input: Code.extend({ cents: z.int().min(1).max(50_000) }), errors: { taken: Code } },
		redeem: { input: Code, output: z.object({ cents: z.int() }), errors: { invalid: Code } },
	},
	queries: { balances: { output: z.record(z.string(), z.int()) } },
});

interface Ledger {
	readonly open: Record<string, { readonly seller: string; readonly cents: number }>;
	/** The cents that each shop gets from the others; negative if it owes them. */
	readonly balances: Record<string, number>;
}

const initial: Ledger = { open: {}, balances: {} };

/** Any shop accepts a voucher once, and its seller then owes that shop the money. */
export const vouchers = replicatedStateMachine(
	Vouchers,
	{ protocol: 'pbft', initial },
	{
		commands: {
			sell({ open }, { code, cents }, { member, errors }) {
				if (code in open) throw errors.taken({ code });
				open[code] = { seller: member, cents };
			},
			redeem({ open, balances }, { code }, { member, errors }) {
				const voucher = open[code];
				if (voucher === undefined) throw errors.invalid({ code });
				const { seller, cents } = voucher;
				delete open[code];
				balances[seller] = (balances[seller] ?? 0) - cents;
				balances[member] = (balances[member] ?? 0) + cents;
				return { cents };
			},
		},
		queries: { balances: ({ balances }) => balances },
	},
);
