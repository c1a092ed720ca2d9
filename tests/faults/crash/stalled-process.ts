// An instance of a counter on PostgreSQL. Its argument has the options as JSON. It sends its address when it is ready.
import { writeFileSync } from 'node:fs';
import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

export interface StalledOptions {
	readonly dataDir: string;
	readonly token: string;
	readonly database: { readonly url: string; readonly prefix: string };
}

export const moments = ['before its transaction', 'with a row lock', 'after its commit'] as const;

const Total = z.object({ total: z.int() });
/** The first process that reaches the moment creates the file, and freezes. */
const Freeze = z.object({ moment: z.enum(moments), file: z.string() });

export const Counter = contract('counter', {
	version: 1,
	queries: { get: { output: Total } },
	commands: { add: { input: z.object({ freeze: Freeze.optional() }), output: Total } },
});

function reach(moment: (typeof moments)[number], freeze: z.infer<typeof Freeze> | undefined): void {
	if (freeze?.moment !== moment) return;
	try {
		writeFileSync(freeze.file, '', { flag: 'wx' });
	} catch {
		return;
	}
	process.kill(process.pid, 'SIGSTOP');
}

const sql = 'create table counter (total bigint not null); insert into counter (total) values (0)';
export const counting = app('counting', [
	service(Counter, { migrations: [{ name: '0001-counter', sql }] }, ({ tx, read }) => ({
		queries: { get: () => read((t) => t.one(Total)`select total from counter`) },
		commands: {
			add: async ({ freeze }) => {
				reach('before its transaction', freeze);
				const result = await tx(async (t) => {
					const row = await t.one(Total)`update counter set total = total + 1 returning total`;
					reach('with a row lock', freeze);
					return row;
				});
				reach('after its commit', freeze);
				return result;
			},
		},
	})),
]);

if (import.meta.main) {
	const { dataDir, token, database } = JSON.parse(process.argv[2] ?? '') as StalledOptions;
	const fleet = await run(counting, {
		dataDir,
		logLevel: 'error',
		operations: false,
		databases: postgres({ ...database, layout: 'schema' }),
		transport: { token, listen: { host: '127.0.0.1', port: 0 }, registry: staticRegistry({}) },
	});
	process.send?.(fleet.address);
	// The process drains its calls and transactions before it ends.
	process.once('disconnect', () => void fleet[Symbol.asyncDispose]());
}
