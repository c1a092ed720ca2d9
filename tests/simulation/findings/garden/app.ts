// The id of a plot chooses a bug.
import { readFileSync } from 'node:fs';
import { app, contract, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const Plot = z.object({ id: z.string() });

export const Garden = contract('garden', {
	version: 1,
	queries: { forecast: { output: z.number() }, almanac: { output: z.string() } },
	commands: {
		water: { input: Plot },
		claim: { input: Plot, output: Plot },
		plant: { input: Plot },
		sow: { input: Plot },
		flood: { input: Plot },
		pump: { input: Plot },
	},
	events: { watered: { data: Plot, key: 'id' } },
});

export const wet = projection('wet', {
	version: 1,
	retry: { maxAttempts: 2 },
	tables: { plots: { columns: 'id text primary key, at_ms bigint not null' } },
	from: { garden: Garden },
	on: {
		garden: {
			watered: ({ id }, { t, tables }) => {
				if (id === 'throws') throw new Error('too dry');
				if (id === 'unique') return t.run`insert into ${tables.plots} values (${id}, 0)`;
				const atMs = id === 'clock' ? Date.now() : 0;
				return t.run`insert into ${tables.plots} values (${id}, ${atMs}) on conflict do nothing`;
			},
		},
	},
});

const migrations = [{ name: '0001-claims', sql: 'create table claims (id text not null)' }];
const options = { migrations, needs: { garden: Garden }, projections: [wet] };

const garden = service(Garden, options, ({ tx, saga }) => {
	let pumped = 0;
	return {
		queries: {
			forecast: async () => {
				const response = await fetch('https://weather.example/now');
				return ((await response.json()) as { rain: { mm: number } }).rain.mm;
			},
			almanac: () => readFileSync('almanac.txt', 'utf8'),
		},
		commands: {
			water: (plot) => tx(async (t) => t.emit.watered(plot)),
			claim: async ({ id }) => {
				const claimed = await tx(async (t) => {
					await t.run`insert into claims values (${id})`;
					return { id };
				});
				return Object.assign({}, claimed, { id: 'other' });
			},
			plant: (plot) =>
				saga(async (s) => {
					await s.child.sow('first', plot, plot);
					await s.child.sow('second', plot, plot);
				}),
			sow: () => saga(async () => {}),
			flood: (plot) =>
				tx(async (t) => {
					for (let count = 0; count < 3; count++) t.enqueue.garden.pump(plot, { key: 'pump' });
				}),
			pump: () => (++pumped > 4 ? new Promise<never>(() => {}) : tx(async () => {})),
		},
	};
});

export default app('garden', [garden]);
