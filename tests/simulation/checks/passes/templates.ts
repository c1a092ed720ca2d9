// The statements of the app. `drizzle.ts` and `kysely.ts` have the same ones.
import type { Reader, Writer } from 'flotilla';
import { z } from 'zod';

const Pass = z.object({ holder: z.string(), state: z.string(), price: z.int() });
const Wallet = z.object({ netBalance: z.int() });

export const store = {
	addPass: async (t: Writer, id: string, holder: string) => {
		await t.run`insert into passes values (${id}, ${holder}, 'unpaid', 30)`;
	},
	load: (t: Reader, id: string) => t.first(Pass)`select * from passes where id = ${id}`,
	setState: async (t: Writer, id: string, state: string) => {
		await t.run`update passes set state = ${state} where id = ${id}`;
	},
	wallet: async (t: Reader, holder: string) => {
		const row = await t.one(Wallet)`select "netBalance" from wallets where holder = ${holder}`;
		return { balance: row.netBalance };
	},
	setBalance: async (t: Writer, holder: string, balance: number) => {
		await t.run`update wallets set "netBalance" = ${balance} where holder = ${holder}`;
	},
	charge: async (t: Writer, holder: string, fee: number) => {
		await t.run`update wallets set "netBalance" = "netBalance" - ${fee} where holder = ${holder}`;
	},
	setBusy: async (t: Writer, holder: string, by: string | null) => {
		await t.run`update wallets set busy_with = ${by} where holder = ${holder}`;
	},
	addEntry: async (t: Writer, guestId: string, passId: string) => {
		const { changes } =
			await t.run`insert into entries values (${guestId}, ${passId}) on conflict do nothing`;
		return changes;
	},
	countPass: async (t: Writer, guestId: string) => {
		await t.run`
			insert into guests values (${guestId}, 1, 'new')
			on conflict (id) do update set passes = guests.passes + 1`;
	},
	moveBadge: async (t: Writer, id: string, { from, to }: { from: string; to: string }) => {
		await t.run`update badges set state = ${to} where id = ${id} and state = ${from}`;
	},
};

export type Store = typeof store;
