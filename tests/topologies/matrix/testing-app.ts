// An app that uses each feature across two services.
import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { mesh } from '@flotilla/mesh';
import { app, contract, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { aggregate } from 'flotilla/event-sourcing';
import { locks } from 'flotilla/locks';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const Note = z.object({ by: z.string() });
const Count = z.object({ count: z.int() });
const auth = 'public';

const Archive = contract('archive', {
	version: 1,
	queries: {
		count: { input: Note, output: Count, http: 'GET /notes/{by}', auth },
		projected: { output: Count, http: 'GET /projected', auth },
		secret: { output: Count, http: 'GET /secret', auth },
	},
	commands: { note: { input: Note } },
});

const Desk = contract('desk', {
	version: 1,
	queries: {
		visits: {
			/** `slow` has the instances that respond late, so that load balancing prefers the others. */
			input: z.object({ slow: z.string() }),
			output: Count.extend({ instance: z.string() }),
			http: 'GET /visits',
			auth,
		},
	},
	commands: {
		order: { output: Count, http: 'POST /orders', auth },
		remind: {},
		both: {
			input: z.object({ fails: z.boolean() }),
			errors: { failed: z.object({}) },
			http: 'POST /both',
			auth,
		},
		take: { output: Count, http: 'POST /tickets', auth },
		visit: { idempotent: true, http: 'POST /visits', auth },
	},
	events: { ordered: { data: Note, key: 'by' } },
});

const Orders = aggregate('orders', {
	state: Count,
	initial: { count: 0 },
	events: { ordered: Note },
	evolve: { ordered: ({ count }) => ({ count: count + 1 }) },
});

const migrations = [
	{ name: '0001', sql: 'create table notes (id text primary key, cause text not null)' },
];

const desk = service(
	Desk,
	{ needs: { archive: Archive }, migrations, aggregates: [Orders], uses: [crdts, locks] },
	({ tx, read, saga, atomic, call, crdt, lock }) => {
		const visits = crdt('visits', counter);
		const instance = randomUUID();
		return {
			queries: {
				visits: async ({ slow }) => {
					if (slow.includes(instance)) await setTimeout(1_000);
					return { count: visits.get(), instance };
				},
			},
			commands: {
				visit: () => visits.add(1),
				order: () =>
					tx(async (t) => {
						const { version } = await Orders.change(t, 'event', () => [
							{ ordered: { by: 'event' } },
						]);
						t.enqueue.archive.note({ by: 'job' }, { delayMs: 10 });
						await t.startSaga.remind();
						return { count: version };
					}),
				remind: () =>
					saga(async (s) => {
						await s.sleep('wait', 10);
						await s.step('note', () => call.archive.note({ by: 'saga' }));
					}),
				both: ({ fails }, { errors }) =>
					atomic(async () => {
						await call.archive.note({ by: 'atomic' });
						if (fails) throw errors.failed({});
					}),
				take: async (_, { commandId }) => {
					await using held = await lock('tickets');
					const next = await read((t) => t.one(Count)`select count(*) + 1 as count from notes`);
					return await tx(async (t) => {
						await t.fence(held);
						await t.run`insert into notes values (${commandId}, 'ticket')`;
						return next;
					});
				},
			},
		};
	},
);

const seen = projection('seen', {
	version: 1,
	tables: { orders: { columns: 'id text primary key' } },
	from: { desk: Desk },
	on: {
		desk: {
			ordered: (_, { t, tables }) => t.run`insert into ${tables.orders} values (${randomUUID()})`,
		},
	},
});

// The ids are random, so that work that takes effect twice is counted twice.
const archive = service(
	Archive,
	{ needs: { desk: Desk }, migrations, projections: [seen] },
	({ tx, read }) => ({
		queries: {
			count: ({ by }) =>
				read((t) => t.one(Count)`select count(*) as count from notes where cause = ${by}`),
			projected: () =>
				read((t) => t.one(Count)`select count(*) as count from ${seen.tables.orders}`),
			secret: () => ({ count: 0 }),
		},
		commands: {
			note: ({ by }) =>
				tx(async (t) => void (await t.run`insert into notes values (${randomUUID()}, ${by})`)),
		},
		on: {
			desk: {
				ordered: ({ by }, { t }) => t.run`insert into notes values (${randomUUID()}, ${by})`,
			},
		},
	}),
);

export const contracts = [Desk, Archive];

/** Allows everything except `secret`. */
export const policy = mesh({
	domain: 'matrix.internal',
	allow: [
		{ from: 'gateway', to: 'desk' },
		{ from: 'gateway', to: 'archive', operations: ['count', 'projected'] },
		{ from: 'desk', to: 'archive', operations: ['note'] },
		{ from: 'archive', to: 'desk', events: true },
	],
});

export const appNamed = (name: string) => app(name, [desk, archive]);
