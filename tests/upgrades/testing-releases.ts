// Releases of one service that add and remove features, on any engine.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, type Client, contract, type Migration, type Service, service, sql } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { aggregate } from 'flotilla/event-sourcing';
import { feature } from 'flotilla/feature';
import { locks } from 'flotilla/locks';
import { projection } from 'flotilla/projections';
import { type RunOptions, run } from 'flotilla/run';
import { sessions } from 'flotilla/sessions';
import { z } from 'zod';

const Added = z.object({ id: z.string() });
const Counts = z.object({ events: z.int(), stamps: z.int(), token: z.int(), key: z.string() });
const Notes = contract('notes', {
	version: 1,
	commands: { use: { output: Counts }, execute: { input: z.object({ text: z.string() }) } },
	events: { added: { data: Added, key: 'id' } },
});

const Tally = aggregate('tally', {
	state: z.int(),
	initial: 0,
	events: { added: Added },
	evolve: { added: (count) => count + 1 },
});
const latest = projection('latest', {
	version: 1,
	tables: { ids: { columns: 'id text primary key' } },
	from: { notes: Notes },
	on: {
		notes: { added: (_, { t, tables, id }) => t.run`insert into ${tables.ids} values (${id})` },
	},
});
const stamps = feature({
	name: 'stamps',
	migrations: [
		{
			name: 'stamps-0001',
			sql: 'create table stamps (id bigint primary key); insert into stamps values (0)',
		},
	],
	create: () => ({
		transactionOf: (_, t) => ({
			stamp: () => t.one(z.object({ id: z.int() }))`update stamps set id = id + 1 returning id`,
		}),
	}),
});

function tables(count: number): readonly Migration[] {
	return Array.from({ length: count }, (_, at) => ({
		name: `000${at}`,
		sql: `create table own_${at} (id text primary key)`,
	}));
}

const unused = () => assert.fail('This release lacks the operation.');

/** A release without features, and with so many migrations. */
function plain(migrations: number): Service {
	return service(Notes, { migrations: tables(migrations) }, ({ tx }) => ({
		commands: {
			use: unused,
			execute: ({ text }) =>
				tx(async (t) => void (await t.run`${sql(Object.assign([text], { raw: [text] }))}`)),
		},
	}));
}

function featured(migrations: number): Service {
	const options = { migrations: tables(migrations), aggregates: [Tally], projections: [latest] };
	return service(
		Notes,
		{ ...options, uses: [locks, sessions, crdts, stamps] },
		({ tx, lock, sessions, crdt }) => {
			const [signedIn, uses] = [sessions({ issuer: 'notes' }), crdt('uses', counter)];
			const use = async () => {
				await uses.add(1);
				await using held = await lock('use');
				return await tx(async (t) => {
					await t.fence(held);
					const { state } = await Tally.change(t, 'a', () => [{ added: { id: 'a' } }]);
					await signedIn.begin(t, { subject: 'ada', tenant: 'acme', scopes: [] });
					const [key] = (await signedIn.keys(t)).keys;
					return {
						events: state,
						stamps: (await t.stamp()).id,
						token: held.token,
						key: key?.kid ?? '',
					};
				});
			};
			return { commands: { use, execute: unused } };
		},
	);
}

/** Returns the options of each instance on a new, empty database. */
export type Engine = () => Promise<readonly Partial<RunOptions>[]>;

/** Starts all instances of a release at once, uses the first, and stops them. */
type Deploy = <T>(
	release: Service,
	use?: (notes: Client<typeof Notes>) => Promise<T>,
) => Promise<{ readonly result: T | undefined; readonly leftovers: readonly unknown[] }>;

async function withDeploy(
	engine: Engine,
	scenario: (deploy: Deploy) => Promise<void>,
): Promise<void> {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-releases-'));
	const instances = await engine();
	await scenario(async (release, use) => {
		const records: LogRecord[] = [];
		const logs = { write: (record: LogRecord) => void records.push(record), flush: async () => {} };
		const fleets = await Promise.all(
			instances.map((options, at) =>
				run(app('desk', [release]), {
					...options,
					dataDir: join(data.path, `${at}`, 'desk'),
					host: { ...nodeHost(), logs },
				}),
			),
		);
		try {
			const result = fleets[0] && (await use?.(fleets[0].client(Notes)));
			const warnings = records.filter(({ message }) =>
				/feature that it does not use/.test(message),
			);
			return {
				result,
				leftovers: [...new Set(warnings.map(({ fields }) => fields.feature))].sort(),
			};
		} finally {
			await Promise.all(fleets.map((fleet) => fleet.close()));
		}
	});
}

/** Changes the record of migrations to the form in which releases before `uses` wrote it. */
const earlierRecord = [
	"update flotilla_migrations set ordinal = 17 + 2 * ordinal where owner = 'service'",
	"update flotilla_migrations set owner = 'service', ordinal = 18 where name = 'flotilla-sessions-0001'",
	"update flotilla_migrations set owner = 'flotilla' where owner = 'feature:stamps'",
];

export function testChangingFeatures(
	name: string,
	engine: Engine,
	options: { readonly skip?: string | false } = {},
): void {
	test(
		`${name}: a service adds features, drops them with a warning, and finds their data again`,
		options,
		() =>
			withDeploy(engine, async (deploy) => {
				assert.deepEqual((await deploy(plain(1))).leftovers, []);
				const first = await deploy(featured(2), (notes) => notes.use());
				const dropped = await deploy(plain(3));
				assert.deepEqual(dropped.leftovers, [
					'crdts',
					'eventSourcing',
					'projections',
					'sessions',
					'stamps',
				]);
				const { result, leftovers } = await deploy(featured(3), (notes) => notes.use());
				assert.deepEqual(
					[result?.events, result?.stamps, result?.key, leftovers],
					[2, 2, first.result?.key, []],
				);
				assert.ok(
					Number(result?.token) > Number(first.result?.token),
					'fencing tokens keep growing',
				);
			}),
	);
}

export function testEarlierRelease(
	name: string,
	engine: Engine,
	options: { readonly skip?: string | false } = {},
): void {
	test(
		`${name}: a database of an earlier release opens with and without its features`,
		options,
		() =>
			withDeploy(engine, async (deploy) => {
				await deploy(featured(2), (notes) => notes.use());
				await deploy(plain(2), async (notes) => {
					for (const text of earlierRecord) await notes.execute({ text });
					await notes.execute({
						text: "insert into flotilla_leases (name, holder, renewal, lock_name, token) values ('claim/x', 'old', 1, 'lock/x', 1)",
					});
				});
				assert.ok((await deploy(plain(3))).leftovers.includes('locks'));
				const { result } = await deploy(featured(4), (notes) => notes.use());
				assert.deepEqual([result?.events, result?.stamps], [2, 2]);
			}),
	);
}
