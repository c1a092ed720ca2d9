import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { type Fleet, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import type * as TestingLink from '../../../packages/engines/postgres/src/testing-link.ts';
import { rowsAt } from '../checkout/postgres-server.ts';
import { privateServers } from '../load/counted-postgres.ts';

// The package does not export the link of its tests.
const linkUrl = new URL('./testing-link.ts', import.meta.resolve('@flotilla/postgres'));
const { openLink }: typeof TestingLink = await import(linkUrl.href);

export type Region = 'eu' | 'us';

const Entry = z.object({ writer: z.string(), number: z.int() });

/** Each writer appends the numbers from 1 on. */
export const Journal = contract('journal', {
	version: 1,
	queries: {
		last: {
			input: z.object({ writer: z.string() }),
			output: z.object({ number: z.int(), instance: z.string(), isStandby: z.boolean() }),
			auth: 'public',
		},
		all: { output: z.object({ entries: z.array(Entry) }), auth: 'public' },
	},
	commands: { append: { input: Entry, auth: 'public' } },
});

// Without a unique index, so that a write that takes effect twice shows.
const sql = 'create table entries (writer text not null, number integer not null)';
const Last = z.object({ number: z.int(), standby: z.boolean() });

function appIn(instance: Region) {
	const options = {
		migrations: [{ name: '0001', sql }],
		database: { dialect: 'postgres' },
	} as const;
	const journal = service(Journal, options, ({ read, tx }) => ({
		queries: {
			async last({ writer }) {
				const { number, standby } = await read(
					(t) => t.one(Last)`
						select coalesce(max(number), 0) as number, pg_is_in_recovery() as standby
						from entries where writer = ${writer}`,
				);
				return { number, instance, isStandby: standby };
			},
			all: async () => ({
				entries: await read((t) => t.all(Entry)`select writer, number from entries`),
			}),
		},
		commands: {
			append: ({ writer, number }) =>
				tx(async (t) => void (await t.run`insert into entries values (${writer}, ${number})`)),
		},
	}));
	return app('regions', [journal]);
}

export interface Layout {
	/** The instance beside the primary. */
	readonly eu: Fleet;
	/** The instance beside the standby. */
	readonly us: Fleet;
	/** A process without services beside the standby, as a gateway is. It knows both instances. */
	readonly caller: Fleet;
	/** Cuts all links between the regions, without closing a connection. */
	cut(): void;
	heal(): void;
	promote(): Promise<unknown>;
}

export interface LayoutOptions {
	readonly roundTripMs: number;
	readonly isSynchronous: boolean;
}

/** Starts a primary and an instance in `eu`, and a standby, an instance and a caller in `us`. */
export async function twoRegions(
	opened: AsyncDisposableStack,
	{ roundTripMs, isSynchronous }: LayoutOptions,
): Promise<Layout> {
	const servers = await privateServers(opened);
	const links: TestingLink.TestLink[] = [];
	const far = async (port: number): Promise<number> => {
		const link = await openLink(port, roundTripMs);
		links.push(link);
		return link.port;
	};
	const primary = await servers.start();
	const farPrimary = await far(primary.port);
	const standby = await servers.follow({ ...primary, port: farPrimary });
	const urlOf = (...ports: number[]) =>
		`postgres://postgres@${ports.map((port) => `127.0.0.1:${port}`)}/postgres`;

	const common = { logLevel: 'error', operations: false } as const;
	const token = 'the token of this experiment';
	const fleets: Fleet[] = [];
	opened.defer(async () => {
		// Closed connections end the waits for a server that is gone.
		for (const link of links) link[Symbol.dispose]();
		await Promise.all(fleets.map((fleet) => fleet.close()));
	});
	const start = async (zone: Region, urls: { url: string; replicaUrl?: string }) => {
		const listen = { host: '127.0.0.1', port: 0 };
		const fleet = await run(appIn(zone), {
			...common,
			dataDir: join(servers.directory, zone),
			databases: postgres({ ...urls, layout: 'schema' }),
			transport: { token, zone, listen, registry: staticRegistry({}) },
		});
		fleets.push(fleet);
		return fleet;
	};
	const eu = await start('eu', { url: urlOf(primary.port, await far(standby.port)) });
	const us = await start('us', { url: urlOf(farPrimary, standby.port), replicaUrl: standby.url });
	const journal = [
		{ host: '127.0.0.1', port: await far(eu.address?.port ?? 0), zone: 'eu' },
		{ host: '127.0.0.1', port: us.address?.port ?? 0, zone: 'us' },
	];
	const caller = await run(appIn('us'), {
		...common,
		dataDir: join(servers.directory, 'caller'),
		serve: [],
		transport: { token, zone: 'us', registry: staticRegistry({ journal }) },
	});
	fleets.push(caller);
	if (isSynchronous) await replicateSynchronously(primary.url);
	return {
		eu,
		us,
		caller,
		cut: () => {
			for (const link of links) link.cut();
		},
		heal: () => {
			for (const link of links) link.heal();
		},
		promote: () => rowsAt(standby.url, 'public', 'select pg_promote()'),
	};
}

async function replicateSynchronously(url: string): Promise<void> {
	const query = (text: string) => rowsAt(url, 'public', text);
	await query("alter system set synchronous_standby_names = '*'");
	await query('select pg_reload_conf()');
	while ((await query("select from pg_stat_replication where sync_state = 'sync'")).length === 0)
		await sleep(50);
}
