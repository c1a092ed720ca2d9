// The id of a fish chooses a bug in code that runs outside of a call, or after its handler has returned.
import { setTimeout as sleep } from 'node:timers/promises';
import { app, contract, service, stream } from 'flotilla';
import { locks } from 'flotilla/locks';
import { z } from 'zod';

const Fish = z.object({ id: z.string() });

export const Pond = contract('pond', {
	version: 1,
	queries: { watch: { input: Fish, output: stream(z.int()) }, list: { output: stream(Fish) } },
	commands: { add: { input: Fish } },
	events: { added: { data: Fish, key: 'id', reach: 'every instance' } },
});

const migrations = [{ name: '0001-fish', sql: 'create table fish (id text not null)' }];
const options = { migrations, needs: { pond: Pond }, uses: [locks] } as const;

const pond = service(Pond, options, ({ tx, read, live }) => {
	const has = (id: string) => read((t) => t.first(Fish)`select id from fish where id = ${id}`);
	const failAt = async (id: string) => {
		if (await has(id)) await read((t) => t.all(Fish)`select id from nets`);
	};
	return {
		queries: {
			watch: ({ id }) =>
				live(id, async (t) => (await t.all(Fish)`select * from fish where id = ${id}`).length / 2),
			async *list() {
				yield* await read((t) => t.all(Fish)`select id from fish`);
				await failAt('list');
			},
		},
		commands: {
			add: ({ id }) =>
				tx(async (t) => {
					await t.run`insert into fish values (${id})`;
					t.emit.added({ id });
				}),
		},
		on: { pond: { added: () => failAt('added') } },
		start: () => failAt('start'),
		stop: () => failAt('stop'),
		elect: {
			feeder: async ({ signal, tx: fenced }) => {
				while (!(await has('leader'))) await sleep(100, undefined, { signal });
				await fenced(async (t) => void (await t.run`delete from nets`));
			},
		},
	};
});

export default app('pond', [pond]);
