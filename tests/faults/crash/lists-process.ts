import { postgres } from '@flotilla/postgres';
import { app, contract, json, service } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

const Elements = z.array(z.int());
const Steps = z.array(
	z.union([
		z.tuple([z.literal('append'), z.int(), z.int()]),
		z.tuple([z.literal('r'), z.int(), Elements.nullable()]),
	]),
);
export type Steps = z.infer<typeof Steps>;

/** The ways in which a transaction fails after its writes. */
export const failures = ['declared error', 'bug', 'constraint violation'] as const;

export const Lists = contract('lists', {
	version: 1,
	commands: {
		transact: {
			input: z.object({ steps: Steps, failure: z.enum(failures).optional() }),
			output: z.object({ steps: Steps }),
			errors: { abandoned: z.object({}) },
		},
	},
	events: { appended: { data: z.object({ list: z.string() }), key: 'list' } },
});

const migrations = [
	{ name: '0001', sql: 'create table lists (id bigint primary key, elements jsonb not null)' },
];
const Row = z.object({ elements: Elements });

const lists = service(Lists, { migrations }, ({ tx }) => ({
	commands: {
		transact: ({ steps, failure }, { errors }) =>
			tx(async (t) => {
				const results: Steps = [];
				for (const step of steps) {
					const id = step[1];
					const row = await t.first(Row)`select elements from lists where id = ${id}`;
					const elements = row?.elements ?? [];
					results.push(step[0] === 'r' ? ['r', id, elements] : step);
					if (step[0] === 'r') continue;
					// Writes the whole list, so that a stale read loses an element.
					await t.run`
						insert into lists values (${id}, ${json([...elements, step[2]])})
						on conflict (id) do update set elements = excluded.elements`;
					t.emit.appended({ list: String(id) });
				}
				if (failure === 'declared error') throw errors.abandoned({});
				if (failure === 'bug') throw new Error('a bug after the writes');
				if (failure === 'constraint violation') await t.run`insert into lists values (-1, null)`;
				return { steps: results };
			}),
	},
}));

export const listsApp = app('lists', [lists]);

/** The settings of one instance. */
export interface ListsSettings {
	readonly url: string;
	readonly prefix: string;
	readonly dataDir: string;
	readonly token: string;
	readonly port: number;
}

if (process.send !== undefined && process.argv[2] !== undefined) {
	const { url, prefix, dataDir, token, port } = JSON.parse(process.argv[2]) as ListsSettings;
	await run(listsApp, {
		dataDir,
		operations: false,
		logLevel: 'error',
		databases: postgres({ url, layout: 'schema', prefix }),
		transport: { token, listen: { host: '127.0.0.1', port }, registry: staticRegistry({}) },
	});
	process.on('disconnect', () => process.exit());
	process.send('ready');
}
