// A counter that ignores its conflicts, a view of the clock, and sagas with steps that no call reaches.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Count = z.object({ count: z.int() });
const Choice = z.object({ isRare: z.boolean() });

export const Counter = contract('counter', {
	version: 1,
	queries: { now: { output: z.number() } },
	commands: {
		increment: { input: z.object({ by: z.int().min(1).max(5) }) },
		upload: { input: Choice },
		never: {},
		copy: {},
	},
});

const sql = 'create table counts (count bigint not null); insert into counts values (0)';

async function nothing(): Promise<void> {}

const counter = service(Counter, { migrations: [{ name: '0001', sql }] }, ({ read, tx, saga }) => ({
	queries: { now: async () => Date.now() },
	commands: {
		increment: async ({ by }) => {
			const { count } = await read((t) => t.one(Count)`select count from counts`);
			await tx((t) => t.run`update counts set count = ${count + by} where count = ${count}`);
		},
		upload: ({ isRare }) =>
			saga(async (s) => {
				await s.step('upload-s3', nothing);
				if (isRare) await s.tx('verify-3ds', nothing, { compensate: nothing });
			}),
		never: () => saga((s) => s.step('first', nothing)),
		copy: () =>
			saga(async (s) => {
				for (const number of [1, 2]) await s.step(`page ${number}`, nothing);
			}),
	},
}));

export default app('counter', [counter]);
