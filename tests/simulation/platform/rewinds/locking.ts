import { app, contract, service } from 'flotilla';
import { locks } from 'flotilla/locks';
import { z } from 'zod';

export const Turns = contract('turns', {
	version: 1,
	commands: { take: { input: z.object({ name: z.string(), forMs: z.int() }), timeoutMs: 30_000 } },
});

const migrations = [{ name: '0001', sql: 'create table turns (name text not null)' }];

const turns = service(Turns, { migrations, uses: [locks] }, ({ lock, tx }) => ({
	commands: {
		take: async ({ name, forMs }) => {
			await using held = await lock('turn', { ttlMs: 60_000, waitMs: 10_000 });
			await new Promise((resolve) => setTimeout(resolve, forMs));
			return await tx(async (t) => {
				await t.fence(held);
				await t.run`insert into turns values (${name})`;
			});
		},
	},
}));

export default app('turns', [turns]);
