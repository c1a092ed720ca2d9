// A correct app whose repository writes one column at a time. Tests plant a bug by replacing a piece of this file.
import { app, type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Hosting } from './contracts.ts';

const tables = `
	create table machines (id text primary key, state text not null, image text, peak bigint not null);
	create table quotas (id text primary key, cores bigint not null, disks bigint not null);
	create table audit_log (machine_id text not null);
	insert into quotas values ('team', 0, 0)`;

const Machine = z.object({ state: z.string(), peak: z.int() });
const find = (t: Reader, id: string) => t.one(Machine)`select * from machines where id = ${id}`;

const setState = (t: Writer, id: string, state: string) =>
	t.run`update machines set state = ${state} where id = ${id}`;

const use = (t: Writer, cores: number, disks: number) =>
	t.run`update quotas set cores = cores + ${cores}, disks = disks + ${disks} where id = ${'team'}`;

const options = { migrations: [{ name: '0001', sql: tables }] };

const hosting = service(Hosting, options, ({ tx, saga }) => ({
	commands: {
		create: ({ id }, { errors }) =>
			saga(async (s) => {
				await s.tx('register', async (t) => {
					await t.run`insert into machines values (${id}, 'new', null, 0)`;
					await use(t, 1, 0);
				});
				await s.sleep('prepare', 1_000);
				await s.tx('boot', async (t) => {
					if ((await find(t, id)).state !== 'new') return;
					await t.run`update machines set image = ${'debian'} where id = ${id}`;
					await setState(t, id, 'up');
				});
				if (id === '') throw errors.wrongState({});
			}),
		start: ({ id }, { errors }) =>
			tx(async (t) => {
				if ((await find(t, id)).state !== 'halted') throw errors.wrongState({});
				await setState(t, id, 'up');
			}),
		stop: ({ id }) =>
			tx(async (t) => {
				if ((await find(t, id)).state === 'up') await setState(t, id, 'halted');
			}),
		remove: ({ id }, { errors }) =>
			tx(async (t) => {
				if ((await find(t, id)).state === 'deleted') throw errors.wrongState({});
				await setState(t, id, 'deleted');
				await use(t, -1, 0);
			}),
	},
}));

export default app('hosting', [hosting]);
