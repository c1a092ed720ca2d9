// A correct app with a stream, a projection, a frequent schedule and a job. Tests plant a bug by replacing a piece of this file.
import { app, contract, service, stream } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Count = z.object({ count: z.int() });
const Formatted = Count.transform(({ count }) => ({ count, format: () => `${count} pulses` }));

const Meters = contract('meters', {
	version: 1,
	commands: {
		pulse: { input: Id, output: Formatted, auth: 'user' },
		report: { input: Id },
		tick: {},
	},
	queries: { watch: { input: Id, output: stream(Count), auth: 'user' } },
	events: {
		pulsed: { data: Id, key: 'id' },
		reported: { data: Id, key: 'id' },
		ticked: { data: Id, key: 'id' },
	},
});

const history = projection('history', {
	version: 1,
	tables: { pulses: { columns: 'id text primary key, at_ns bigint not null' } },
	from: { meters: Meters },
	on: {
		meters: {
			pulsed: (_, { t, tables, id, emittedAtMs }) =>
				t.run`insert into ${tables.pulses} values (${id}, cast(${emittedAtMs} as bigint) * 1000000)`,
		},
	},
});

const sql = 'create table meters (id text primary key, count bigint not null)';

const options = {
	needs: { self: Meters },
	migrations: [{ name: '0001', sql }],
	projections: [history],
};

const meters = service(Meters, options, ({ read, tx, log }) => ({
	schedules: { tick: { everyMs: 1_000 } },
	commands: {
		pulse: async ({ id }) => {
			return await tx(async (t) => {
				const last = await t.first(Count)`select count from meters where id = ${id}`;
				const count = (last?.count ?? 0) + 1;
				await t.run`insert into meters (id, count) values (${id}, ${count}) on conflict (id) do update set count = ${count}`;
				t.emit.pulsed({ id });
				t.enqueue.self.report({ id }, { retry: { maxAttempts: 1 } });
				return { count };
			});
		},
		report: async ({ id }, { commandId }) => {
			const headers = { 'idempotency-key': commandId };
			const response = await fetch('https://grid.example/pulses', { method: 'POST', headers });
			log.info('reported', { status: response.status });
			if (!response.ok) throw new Error('The grid has rejected the report.');
			await tx((t) => t.emit.reported({ id }));
		},
		tick: () => tx((t) => t.emit.ticked({ id: 'clock' })),
	},
	queries: {
		watch: async function* ({ id }, { signal }) {
			for (let seconds = 0; seconds < 60 && !signal.aborted; seconds++) {
				const row = await read((t) => t.first(Count)`select count from meters where id = ${id}`);
				yield { count: row?.count ?? 0 };
				await new Promise((resolve) => setTimeout(resolve, 1_000));
			}
		},
	},
	on: { self: { reported: async () => {} } },
}));

export default app('meters', [meters]);
