import { app, service } from 'flotilla';
import { z } from 'zod';
import { Archive } from './contracts.ts';

const migrations = [{ name: '0001-entries', sql: 'create table entries (id text primary key)' }];
const Row = z.object({ id: z.string() });

const archive = service(Archive, { migrations, needs: { archive: Archive } }, ({ tx }) => ({
	queries: { ping: () => {} },
	commands: {
		store: ({ id }) =>
			tx(async (t) => {
				for (let look = 0; look < 6; look++) {
					await t.all(Row)`select id from entries where id = ${`${id} ${look}`}`;
				}
				await t.run`insert into entries (id) values (${id})`;
			}),
		storeLater: (entry) => tx((t) => void t.enqueue.archive.store(entry, { priority: 'normal' })),
	},
}));

const overload = app('overload', [archive]);
export default overload;
