// An account is the sum of its events, so it knows its past too.
import { contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { z } from 'zod';
import { withFleet } from './with-fleet.ts';

const Amount = z.object({ amount: z.int().min(1) });
const Transfer = Amount.extend({ id: z.string() });
const Balance = z.object({ balance: z.int() });

const Account = aggregate('account', {
	state: Balance,
	initial: { balance: 0 },
	events: { deposited: Amount, withdrawn: Amount },
	evolve: {
		deposited: ({ balance }, { amount }) => ({ balance: balance + amount }),
		withdrawn: ({ balance }, { amount }) => ({ balance: balance - amount }),
	},
});

const Bank = contract('bank', {
	version: 1,
	queries: {
		balance: { input: z.object({ id: z.string(), version: z.int().min(0) }), output: Balance },
	},
	commands: {
		deposit: { input: Transfer },
		withdraw: { input: Transfer, errors: { tooPoor: Balance } },
	},
});

const bank = service(Bank, { migrations: [], aggregates: [Account] }, ({ tx, read }) => ({
	queries: {
		balance: async ({ id, version }) => (await read((t) => Account.at(t, id, { version }))).state,
	},
	commands: {
		deposit: ({ id, amount }) =>
			tx(async (t) => {
				await Account.change(t, id, () => [{ deposited: { amount } }]);
			}),
		withdraw: ({ id, amount }, { errors }) =>
			tx(async (t) => {
				await Account.change(t, id, (account) => {
					if (account.balance < amount) throw errors.tooPoor(account);
					return [{ withdrawn: { amount } }];
				});
			}),
	},
}));

await withFleet([bank], async (fleet) => {
	const client = fleet.client(Bank);
	await client.deposit({ id: 'ada', amount: 100 });
	for (const amount of [70, 50]) {
		const result = await client.try.withdraw({ id: 'ada', amount });
		console.log(`withdraw ${amount}: ${result.ok ? 'done' : result.error.code}`);
	}
	for (const version of [1, 2]) {
		const { balance } = await client.balance({ id: 'ada', version });
		console.log(`balance at version ${version}: ${balance}`);
	}
});
