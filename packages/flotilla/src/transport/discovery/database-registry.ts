import { uuidV7 } from '../../context/identifiers.ts';
import { readGrants } from '../../database/leases/lease-table.ts';
import { Membership } from '../../database/leases/membership.ts';
import { databaseLimits } from '../../database/limits.ts';
import { migrate } from '../../database/migrations/migrate.ts';
import type { Migration } from '../../database/migrations/migration.ts';
import { REGISTRY_CONNECTIONS } from '../../database/server/connection-budget.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Database, Databases, SqlRow } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Address } from '../../host/network.ts';
import { type Endpoint, type Registry, staticRegistry } from '../../host/registry.ts';
import { RegistryListeners } from '../../host/registry-listeners.ts';
import { type Limits, limitTable } from '../../limits.ts';
import { fieldsOf, number, optional, text, texts, whole } from '../fields.ts';
import type { TransportOptions } from './peers.ts';

/** The name of its database. */
const NAME = 'flotilla-registry';

const leases: Migration = {
	name: 'flotilla-registry-0001-leases',
	sql: `
create table flotilla_leases (
	name text primary key,
	holder text not null,
	renewal bigint not null
);
`,
};

export interface DatabaseRegistryParts {
	readonly databases: Databases;
	/** The data directory of this process, and the name that it keeps. */
	readonly directory: { readonly path: string; readonly instance: string };
	readonly host: Host;
	readonly transport: Omit<TransportOptions, 'registry'>;
	/** The services of this process, with their major versions: `orders@1`. */
	readonly serves: readonly string[];
	readonly limits: Limits;
}

/** Processes that start together cause one poll. */
const SOON_MS = 20;

/** The shortest lease lasts for three of these. */
const HEARTBEAT_MS = limitTable.leaseMs.min / 3;

/** Two living processes may keep one address for good. Each probe makes the whole fleet write. */
const DUPLICATES_PROBED_EVERY_MS = 60_000;

/**
 * A registry on the database server of the fleet. Each process registers itself, and is listed until it leaves or fails to
 * renew its lease. Callers probe the listed processes when a connection to one fails, so a healthy fleet writes almost nothing.
 * While the server is unavailable, the last known instances are used.
 */
export class DatabaseRegistry implements Registry {
	readonly #parts: DatabaseRegistryParts;
	readonly #database: Database;
	readonly #membership: Membership;
	readonly #listeners = new RegistryListeners();
	/** The living instances, as they described themselves. */
	#living = '';
	#addresses: readonly string[] = [];
	#known = staticRegistry({});
	readonly #poll: BackgroundTask;
	#heartbeat: BackgroundTask | undefined;
	#firstRead: Promise<void> | undefined;
	/** The addresses to which a connection has failed since the last poll. */
	readonly #suspects = new Set<string>();
	/** When this process last probed these instances, on the monotonic clock. */
	#probedAtMs = -Infinity;

	/**
	 * Resolves when the instances are known.
	 *
	 * @throws {FlotillaError} The errors of opening and migrating a database.
	 */
	static async open(parts: DatabaseRegistryParts): Promise<DatabaseRegistry> {
		const { databases, directory, host, limits } = parts;
		const databaseConnections = Math.min(limits.databaseConnections, REGISTRY_CONNECTIONS);
		const database = await databases.open(NAME, {
			directory: directory.path,
			limits: { ...limits, databaseConnections },
		});
		try {
			await migrate(database, { platform: [leases], service: [] }, host);
			const registry = new DatabaseRegistry(parts, database);
			await registry.#refresh();
			return registry;
		} catch (error) {
			await database.close();
			throw error;
		}
	}

	private constructor(parts: DatabaseRegistryParts, database: Database) {
		const {
			directory,
			transport,
			host,
			limits: { leaseMs },
		} = parts;
		const { clock, random } = host;
		this.#parts = parts;
		this.#database = database;
		// A process that starts again is another member: its former address may be gone.
		const name = `${transport.instance ?? directory.instance}/${uuidV7(clock, random)}`;
		this.#membership = new Membership({ database, clock, group: 'instances', name, leaseMs });
		this.#poll = new BackgroundTask({
			clock,
			intervalMs: databaseLimits.pollIntervalMs,
			run: () => this.#refresh(),
		});
		database.onNotify(() => this.#poll.wakeIn(SOON_MS));
	}

	instancesOf(service: string): readonly Endpoint[] {
		// Only processes that call others poll: in a large fleet, all of them would load the server.
		this.#poll.start();
		return this.#known.instancesOf(service);
	}

	loaded(): Promise<void> {
		// The list of the start may be old, because a process that calls no other does not poll.
		this.#firstRead ??= this.#refresh();
		return this.#firstRead;
	}

	onChange(listener: () => void): () => void {
		return this.#listeners.onChange(listener);
	}

	onFailure(listener: (reason: string) => void): () => void {
		return this.#listeners.onFailure(listener);
	}

	suspect(endpoint: Endpoint): void {
		if (!this.#poll.isActive) return;
		this.#suspects.add(addressOf(endpoint));
		this.#poll.wakeIn(SOON_MS);
	}

	/** Lists this process, which accepts calls on the port from now on. */
	async enter({ host, port }: Address): Promise<void> {
		const { transport, serves } = this.#parts;
		const { listen, zone, release, weight } = transport;
		// Its configured listen name may be the one in its certificate.
		const entry = { host: listen?.host ?? host, port, zone, release, weight, serves };
		const entered = Promise.withResolvers<void>();
		this.#heartbeat = new BackgroundTask({
			clock: this.#parts.host.clock,
			intervalMs: HEARTBEAT_MS,
			run: () => this.#beat(JSON.stringify(entry)).then(entered.resolve),
			// If the database is unavailable, it is for the other processes too.
			onError: () => {},
		});
		this.#heartbeat.start();
		await entered.promise;
	}

	/** Deregisters this process before it starts rejecting calls. */
	async leave(): Promise<void> {
		await this.#heartbeat?.close();
		if (await this.#membership.leave()) this.#database.notify('instances');
	}

	async close(): Promise<void> {
		this.#poll.stop();
		this.#heartbeat?.stop();
		await this.#database.close();
	}

	#read(condition: Sql): Promise<readonly SqlRow[]> {
		const query = sql`select name, holder, renewal from flotilla_leases where ${condition} order by name`;
		return readGrants(this.#database, query);
	}

	/** Renews the row of this process, or inserts it if it is missing. */
	async #beat(entry: string): Promise<void> {
		const membership = this.#membership;
		const [own] = await this.#read(sql`name = ${membership.name}`);
		if (own !== undefined) return membership.renew(own);
		await membership.join(entry, await this.#read(membership.isMember));
		this.#database.notify('instances');
	}

	async #refresh(): Promise<void> {
		const membership = this.#membership;
		const suspects = [...this.#suspects];
		try {
			const rows = await this.#read(membership.isMember);
			const living = await membership.watch(rows);
			this.#update(living.map(({ holder }) => holder));
			// Failures come together, and the loss of a machine breaks no idle connection, so all are probed.
			if (this.#hasSuspect(suspects)) {
				await membership.probe(rows);
				this.#probedAtMs = this.#parts.host.clock.monotonicMs();
			}
			for (const address of suspects) this.#suspects.delete(address);
			this.#listeners.read(NAME);
		} catch (error) {
			this.#listeners.failed(NAME, error);
		}
	}

	/** If two processes have one address, the one that has ended causes no failed connection. */
	#hasSuspect(failed: readonly string[]): boolean {
		const addresses = this.#addresses;
		if (failed.some((one) => addresses.includes(one))) return true;
		const sinceMs = this.#parts.host.clock.monotonicMs() - this.#probedAtMs;
		return sinceMs >= DUPLICATES_PROBED_EVERY_MS && new Set(addresses).size < addresses.length;
	}

	#update(living: readonly string[]): void {
		const text = living.join('\n');
		if (text === this.#living) return;
		this.#living = text;
		this.#probedAtMs = -Infinity;
		const instances = new Map<string, Endpoint[]>();
		const entries = living.map(decodeEntry);
		this.#addresses = entries.map(addressOf);
		for (const { serves, ...endpoint } of entries) {
			for (const service of serves) {
				const own = instances.get(service);
				if (own === undefined) instances.set(service, [endpoint]);
				else own.push(endpoint);
			}
		}
		this.#known = staticRegistry(Object.fromEntries(instances));
		this.#listeners.changed();
	}
}

/** Reads what a process has written. */
function decodeEntry(entry: string): Endpoint & { readonly serves: readonly string[] } {
	const fields = fieldsOf(new TextEncoder().encode(entry));
	const zone = optional(fields, 'zone', text);
	const release = optional(fields, 'release', text);
	const weight = optional(fields, 'weight', number);
	return {
		serves: texts(fields, 'serves'),
		host: text(fields, 'host'),
		port: whole(fields, 'port'),
		...(zone !== undefined && { zone }),
		...(release !== undefined && { release }),
		...(weight !== undefined && { weight }),
	};
}

function addressOf({ host, port }: Address): string {
	return `${host}:${port}`;
}
