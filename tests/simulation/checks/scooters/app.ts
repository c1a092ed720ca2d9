// A correct app of two services. Tests plant a bug by replacing a piece of this file.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Scooter = Id.extend({ owner: z.string(), status: z.string() });
const Placed = Id.extend({ place: z.string(), version: z.int() });
const Position = Placed.extend({ seenAt: z.int() });
const own = { input: Id, errors: { forbidden: Id }, auth: 'user' } as const;

export const Scooters = contract('scooters', {
	version: 1,
	commands: {
		add: { input: Id, auth: 'user' },
		inspect: own,
		scrap: own,
		approve: { input: Id, auth: 'clerk' },
		move: { input: Placed, auth: 'clerk' },
		expire: { input: Id },
		deregister: { input: Id },
	},
	events: {
		moved: { data: Placed, key: 'id' },
		expired: { data: Id.extend({ wasApproved: z.boolean() }), key: 'id' },
	},
});

export const Maps = contract('maps', {
	version: 1,
	commands: { correct: { input: Placed, auth: 'clerk' } },
});

const tables = `
	create table scooters (id text primary key, owner text not null, status text not null);
	create table scooter_history (scooter_id text not null, action text not null, actor text not null)`;

const options = { needs: { self: Scooters }, migrations: [{ name: '0001', sql: tables }] };

const scooters = service(Scooters, options, (env) => {
	const { tx, read } = env;
	return {
		commands: {
			add: async ({ id }, { principal }) => {
				await tx(async (t) => {
					await t.run`insert into scooters values (${id}, ${principal.subject}, 'pending') on conflict do nothing`;
					t.enqueue.self.expire({ id }, { delayMs: 5_000 });
				});
			},
			inspect: async ({ id }, { principal, errors }) => {
				const scooter = await read(
					(t) => t.first(Scooter)`select * from scooters where id = ${id}`,
				);
				if (scooter?.owner !== principal.subject) throw errors.forbidden({ id });
			},
			scrap: async ({ id }, { principal, errors }) => {
				await tx(async (t) => {
					const found = await t.first(Scooter)`select * from scooters where id = ${id}`;
					if (found?.owner !== principal.subject) throw errors.forbidden({ id });
					await t.run`update scooters set status = 'scrapped' where id = ${id}`;
					await t.run`insert into scooter_history (scooter_id, action, actor) values (${id}, 'scrapped', ${principal.subject})`;
					t.enqueue.self.deregister({ id });
				});
			},
			approve: ({ id }) =>
				tx(
					async (t) =>
						void (await t.run`update scooters set status = 'approved' where id = ${id} and status = 'pending'`),
				),
			move: (placed) => tx((t) => t.emit.moved(placed)),
			expire: ({ id }) =>
				tx(async (t) => {
					const { changes } =
						await t.run`update scooters set status = 'expired' where id = ${id} and status = 'pending'`;
					if (changes > 0) t.emit.expired({ id, wasApproved: false });
				}),
			deregister: async ({ id }) => {
				const response = await fetch(`https://city.example/scooters/${id}`, { method: 'DELETE' });
				if (!response.ok) throw new Error('The city has not deregistered the scooter.');
			},
		},
	};
});

const positions =
	'create table positions (id text primary key, place text not null, version bigint not null, seen_at bigint not null)';

const maps = service(
	Maps,
	{ needs: { scooters: Scooters }, migrations: [{ name: '0001', sql: positions }] },
	({ tx }) => ({
		commands: {
			correct: ({ id, place, version }) =>
				tx(async (t) => {
					await t.run`insert into positions (id, place, version, seen_at) values (${id}, ${place}, ${version}, ${Date.now()}) on conflict do nothing`;
				}),
		},
		on: {
			scooters: {
				moved: async ({ id, place, version }, { t, emittedAtMs }) => {
					const known = await t.first(Position)`select * from positions where id = ${id}`;
					if (known === undefined || known.version >= version) return;
					await t.run`update positions set place = ${place}, version = ${version}, seen_at = ${emittedAtMs} where id = ${id}`;
				},
			},
		},
	}),
);

export default app('scooters', [scooters, maps]);
