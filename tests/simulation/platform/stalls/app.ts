import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { app, service } from 'flotilla';
import { z } from 'zod';
import { Clerk, Diary, Echo } from './contracts.ts';

const tables = `
	create table entries (run text primary key, id text not null);
	create table titles (title text primary key);
	insert into titles (title) values ('');
`;

const diary = service(Diary, { migrations: [{ name: '0001', sql: tables }] }, ({ tx, read }) => {
	const count = async (): Promise<number> =>
		(await read((t) => t.one(z.object({ n: z.int() }))`select count(*) as n from entries`)).n;
	const write = async ({ id, workMs }: { id: string; workMs: number }): Promise<void> => {
		if (workMs > 0) await setTimeout(workMs);
		await tx(async (t) => {
			await t.run`insert into entries (run, id) values (${randomUUID()}, ${id})`;
		});
	};
	return {
		queries: {
			count,
			async *follow() {
				yield await count();
			},
		},
		commands: {
			write,
			// Only a failure of the first thing that a handler does is known to have had no effect.
			begin: (entry) =>
				Date.now() > entry.latestMs
					? tx(() => Promise.reject(new Error('The diary has begun.')))
					: write(entry),
			setTitle: ({ title }) =>
				tx(async (t) => void (await t.run`update titles set title = ${title}`)),
		},
	};
});

const echo = service(Echo, () => ({ commands: { say: () => {} } }));

const clerk = service(
	Clerk,
	{ needs: { diary: Diary }, migrations: [] },
	({ call, atomic, saga, tx }) => ({
		commands: {
			forward: (entry) => call.diary.write(entry),
			inAtomic: (entry) => atomic(() => call.diary.write(entry)),
			inSaga: (entry) => saga((s) => s.step('write', () => call.diary.write(entry))),
			inJob: (entry) => tx((t) => void t.enqueue.diary.write(entry)),
		},
	}),
);

const stalls = app('stalls', [diary, echo, clerk]);
export default stalls;
