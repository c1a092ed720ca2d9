import { app, type Reader, service } from 'flotilla';
import { z } from 'zod';
import { Archive } from './contracts.ts';

const migrations = [{ name: '0001-entries', sql: 'create table entries (id text primary key)' }];
const Row = z.object({ id: z.string() });

async function lookUp(t: Reader, id: string): Promise<void> {
	for (let look = 0; look < 6; look++) {
		await t.all(Row)`select id from entries where id = ${`${id} ${look}`}`;
	}
}

const archive = service(Archive, { migrations, needs: { archive: Archive } }, ({ read, tx }) => ({
	queries: {
		ping: () => {},
		find: ({ id }) => read((t) => lookUp(t, id)),
		async *follow({ id }) {
			await read((t) => lookUp(t, id));
			yield { id };
		},
	},
	commands: {
		store: ({ id }) =>
			tx(async (t) => {
				await lookUp(t, id);
				await t.run`insert into entries (id) values (${id})`;
			}),
		check: ({ id }) => read((t) => lookUp(t, id)),
		storeLater: (entry) => tx((t) => void t.enqueue.archive.store(entry, { priority: 'normal' })),
	},
}));

const overload = app('overload', [archive]);
export default overload;
