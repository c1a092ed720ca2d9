import { postgres } from '@flotilla/postgres';
import { type App, app, contract, service } from 'flotilla';
import type { RunOptions } from 'flotilla/run';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';

const Id = z.object({ id: z.int() });

export const Notes = contract('notes', {
	version: 1,
	commands: { add: { input: Id, output: Id, auth: 'user' } },
	events: { added: { data: z.object({ id: z.string() }), key: 'id' } },
});

/** The setup of all processes of one subject. It is JSON. */
export interface NotesSetup {
	/** The server of each shard. */
	readonly urls: readonly string[];
	readonly isSharded: boolean;
	/** Whether each command needs a flush of its own, on one of few connections. */
	readonly isServerBound: boolean;
	readonly directory: string;
}

export function notesApp({ isSharded, isServerBound }: NotesSetup): App {
	const sql =
		'create table notes (tenant text not null, id bigint not null, text text not null, primary key (tenant, id))';
	const options = {
		migrations: [{ name: '0001-notes', sql }],
		database: { groupCommit: !isServerBound },
		...(isSharded && { sharded: byTenant() }),
	};
	const notes = service(Notes, options, ({ tx, currentTenant }) => ({
		commands: {
			add: ({ id }) =>
				tx(async (t) => {
					await t.run`insert into notes values (${currentTenant()}, ${id}, '')`;
					t.emit.added({ id: `${id}` });
					return { id };
				}),
		},
	}));
	return app('notes', [notes]);
}

export function serverOf({ urls }: NotesSetup, shard: number) {
	return postgres({ url: urls[shard - 1] as string, layout: 'schema' });
}

/** @param name Of the process. */
export function optionsOf(setup: NotesSetup, name: string): RunOptions {
	const others = setup.urls
		.slice(1)
		.map((_, index) => [index + 2, { databases: serverOf(setup, index + 2) }]);
	return {
		dataDir: `${setup.directory}/${name}`,
		databases: serverOf(setup, 1),
		shards: Object.fromEntries(others),
		transport: { listen: { host: '127.0.0.1', port: 0 }, token: 'a token for benchmarks' },
		limits: setup.isServerBound ? { databaseConnections: 5 } : {},
		logLevel: 'error',
	};
}
