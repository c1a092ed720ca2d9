// A correct app whose sagas occupy rows. Tests plant a bug by replacing a piece of this file.
import { app, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Berths } from './contracts.ts';

const Berth = z.object({ berthId: z.string(), deposit: z.int().min(0) });
const Id = z.object({ id: z.string() });

const sql = `
	create table berths (berth_id text primary key, status text not null, stay_id text, deposit bigint not null);
	insert into berths values ('b-1', 'free', null, 5), ('b-2', 'free', null, 5), ('b-3', 'free', null, 5);
	create table stays (id text primary key, status text not null);
	create table bans (id text primary key)`;

const free = (t: Writer, berthId: string) =>
	t.run`update berths set status = 'free', stay_id = null where berth_id = ${berthId}`;

async function hold(t: Writer, berthId: string, stayId: string): Promise<boolean> {
	const { changes } = await t.run`
		update berths set status = 'reserved', stay_id = ${stayId} where berth_id = ${berthId} and stay_id is null`;
	return changes > 0;
}

async function end(t: Writer, stayId: string, status: string): Promise<void> {
	await t.run`update stays set status = ${status} where id = ${stayId}`;
}

const options = { needs: { self: Berths }, migrations: [{ name: '0001', sql }] };

const berths = service(Berths, options, ({ read, saga, tx }) => ({
	queries: { list: () => read((t) => t.all(Berth)`select * from berths order by berth_id`) },
	commands: {
		book: ({ berthId, isPaid }, { commandId, errors }) =>
			saga(async (s) => {
				const stayId = commandId;
				const begin = async (t: Writer) => {
					if (!(await hold(t, berthId, stayId))) throw errors.occupied({ berthId });
					return t.one(Id)`insert into stays values (${stayId}, 'new') returning id`;
				};
				const stay = await s.tx('hold', begin, {
					compensate: async ({ id }, t) => {
						await free(t, berthId);
						await end(t, id, 'failed');
					},
				});
				await s.sleep('payment', 1_000);
				if (!isPaid) throw errors.unpaid({ berthId });
				await s.tx('confirm', (t) => end(t, stay.id, 'booked'));
			}),
		request: ({ berthId, isPaid }, { commandId: id }) =>
			saga(async (s) => {
				await s.tx(
					'open',
					async (t) => void (await t.run`insert into stays values (${id}, 'new')`),
				);
				const isHeld = await s.tx('reserve', (t) => hold(t, berthId, id));
				if (isHeld && !isPaid) await s.tx('release', async (t) => void (await free(t, berthId)));
				await s.tx('close', (t) => end(t, id, isHeld && isPaid ? 'booked' : 'failed'));
			}),
		leave: ({ berthId }) =>
			tx(async (t) => {
				const stay = await t.first(Id)`
					select id from stays join berths on id = stay_id where berth_id = ${berthId} and stays.status = 'booked'`;
				if (stay !== undefined) await free(t, berthId);
			}),
		inspect: ({ berthId }) => tx(async (t) => void (await free(t, berthId))),
		charge: ({ berthId, amount }) =>
			tx(async (t) => {
				await t.run`update berths set deposit = deposit - ${amount} where berth_id = ${berthId}`;
			}),
		ban: ({ boatId }) => tx((t) => t.emit.banned({ boatId })),
	},
}));

export default app('berths', [berths]);
