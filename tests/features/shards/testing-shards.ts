import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { postgres } from '@flotilla/postgres';
import type { App } from 'flotilla';
import { type Database, nodeHost } from 'flotilla/engine';
import { type MoveParts, moveTenant, readPlacement } from 'flotilla/internal/shards';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import { runAsAdministrator } from '../../../packages/engines/postgres/src/testing-server.ts';
import { until } from '../telemetry/testing-telemetry.ts';
import { Accounts, Audit, callerOf, Statements } from './testing-bank.ts';

export const withoutPostgres =
	!process.env.FLOTILLA_POSTGRES_URL && 'FLOTILLA_POSTGRES_URL is not set';

/** Where the shards are. It is JSON, so that a child process can get it. */
export interface Places {
	/** One for each shard, from shard 1 on. */
	readonly urls: readonly string[];
	readonly prefix: string;
}

/** Shards in separate schemas of the shared server, which are dropped at the end, or on the given servers. */
export class Shards implements AsyncDisposable {
	readonly places: Places;
	readonly directory: string;
	readonly #fleets: Fleet[] = [];
	readonly #databases = new Map<string, Promise<Database>>();
	readonly #isOwner: boolean;

	constructor(given: number | Places, directory = mkdtempSync(join(tmpdir(), 'shards-'))) {
		this.directory = directory;
		this.#isOwner = typeof given === 'number';
		this.places =
			typeof given === 'number'
				? {
						urls: Array(given).fill(process.env.FLOTILLA_POSTGRES_URL),
						prefix: `test_${randomBytes(4).toString('hex')}_`,
					}
				: given;
	}

	engineOf(shard: number, url = this.places.urls[shard - 1] as string) {
		return postgres({ url, layout: 'schema', prefix: `${this.places.prefix}${shard}_` });
	}

	/** Starts a process, which is ready when the emitters and the home shard run too. */
	async start(app: App, options: Partial<RunOptions> = {}): Promise<Fleet> {
		const others = this.places.urls
			.slice(1)
			.map((_, index) => [index + 2, { databases: this.engineOf(index + 2) }]);
		const fleet = await run(app, {
			dataDir: mkdtempSync(join(this.directory, 'process-')),
			databases: this.engineOf(1),
			...(app.services.some(({ sharded }) => sharded) && { shards: Object.fromEntries(others) }),
			transport: { listen: { host: '127.0.0.1', port: 0 }, token: 'a token for the tests' },
			operations: false,
			logLevel: 'error',
			...options,
			limits: { databaseConnections: 3, subscriberBackoffMaxMs: 1_000, ...options.limits },
		});
		this.#fleets.push(fleet);
		return fleet;
	}

	/** Starts a process for each shard. Only the first has the unsharded services. */
	async startAll(app: App, options: Partial<RunOptions> = {}): Promise<readonly Fleet[]> {
		const serve = app.services.flatMap(({ contract, sharded }) => (sharded ? contract.name : []));
		const fleets = [await this.start(app, options)];
		for (let shard = 2; shard <= this.places.urls.length; shard++)
			fleets.push(await this.start(app, { serve, ...options, shard }));
		await Promise.all(fleets.map((fleet) => fleet.ready()));
		return fleets;
	}

	databaseOf(service: string, shard: number, app?: App): Promise<Database> {
		const declaration = app?.services.find(({ contract }) => contract.name === service)?.database;
		return this.#databases.getOrInsertComputed(`${service} ${shard}`, () =>
			this.engineOf(shard).open(service, { directory: '', isTool: true, declaration }),
		);
	}

	async shardOf(service: string, tenant: string): Promise<number | undefined> {
		const home = await this.databaseOf(service, 1);
		return (await home.snapshot((session) => readPlacement(session, tenant)))?.shard;
	}

	/** The parts of a move for each sharded service. */
	movers(app: App, onProgress?: MoveParts['onProgress']): readonly MoveParts[] {
		return app.services
			.filter(({ sharded }) => sharded)
			.map((service) => ({
				service,
				databaseOf: (shard) => this.databaseOf(service.contract.name, shard, app),
				host: nodeHost(),
				onProgress,
			}));
	}

	async move(
		app: App,
		tenant: string,
		to: number,
		onProgress?: MoveParts['onProgress'],
	): Promise<void> {
		for (const parts of this.movers(app, onProgress)) await moveTenant(parts, tenant, to);
	}

	/** Runs a statement in the schema of a service on a shard. `@` stands for that schema. */
	query(service: string, shard: number, statement: string) {
		const { urls, prefix } = this.places;
		return runAsAdministrator(
			urls[shard - 1] as string,
			statement.replaceAll('@.', `${prefix}${shard}_${service}.`),
		);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await Promise.all(this.#fleets.map((fleet) => fleet.close()));
		await Promise.all(
			[...this.#databases.values()].map(async (database) => (await database).close()),
		);
		rmSync(this.directory, { recursive: true, force: true });
		if (!this.#isOwner) return;
		const [url = ''] = this.places.urls;
		const schemas = await runAsAdministrator(
			url,
			`select nspname from pg_namespace where starts_with(nspname, '${this.places.prefix}')`,
		);
		for (const { nspname } of schemas)
			await runAsAdministrator(url, `drop schema ${nspname} cascade`);
	}
}

/**
 * Waits until a tenant has these deposits, by account. Then checks that each took effect once, and that both subscribers have
 * them all in their order.
 */
export async function assertBooks(
	fleet: Fleet,
	tenant: string,
	expected: Readonly<Record<string, readonly string[]>>,
): Promise<void> {
	const [accounts, ...readers] = [Accounts, Statements, Audit].map(
		(Contract) => () =>
			fleet
				.client(Contract as typeof Audit, callerOf(tenant))
				.entries()
				.then(
					(all) => all.filter(({ account }) => account in expected),
					() => [],
				),
	);
	const count = Object.values(expected).flat().length;
	const atLeast = (read: typeof accounts) =>
		until(async () => {
			const entries = await read?.();
			return entries !== undefined && entries.length >= count ? entries : undefined;
		});
	const entries = await atLeast(accounts);
	for (const [account, ids] of Object.entries(expected)) {
		const own = entries.filter((entry) => entry.account === account);
		assert.deepEqual(own.map(({ id }) => id).toSorted(), ids.toSorted(), `${tenant}: ${account}`);
		assert.ok(own.every(({ number }, index) => number === index + 1));
	}
	for (const reader of readers) {
		const seen = await atLeast(reader);
		assert.ok(
			isDeepStrictEqual(seen, entries),
			`${tenant}: a subscriber has ${JSON.stringify(seen)}`,
		);
	}
}
