import { sleep } from '../../call/sleep.ts';
import {
	changeGrant,
	expiryOf,
	type Grant,
	type ObservedGrant,
	observeGrant,
	readGrants,
	releaseOf,
} from '../../database/leases/lease-table.ts';
import { databaseLimits } from '../../database/limits.ts';
import { sql } from '../../database/statements/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Database } from '../../host/database.ts';
import type { FeatureParts } from '../../service/feature.ts';
import { crdtLimits } from './limits.ts';

/** The one holder for all processes that have a transport. */
const connected = 'connected';

/**
 * Keeps processes whose CRDTs cannot meet from running side by side on one database server. A lease for the CRDTs of a service
 * belongs either to all processes that have a transport, or to a single one that has none.
 */
export class Presence {
	readonly #parts: FeatureParts;
	readonly #service: string;
	readonly #database: Database;
	readonly #grant: Grant;
	readonly #task: BackgroundTask;

	/**
	 * @param writer Names the file of this process, so that a restart on it need not wait.
	 * @returns `undefined` for a process without a database server.
	 */
	static of(parts: FeatureParts, service: string, writer: string): Presence | undefined {
		const units = [parts.units.get(service), ...parts.units.values()];
		// Replicated databases have their own clock, and always a transport.
		const unit = units.find((one) => one?.database.kind === 'server');
		const holder = parts.peers.instances === undefined ? writer : connected;
		return unit && new Presence(parts, { service, database: unit.database, holder });
	}

	private constructor(
		parts: FeatureParts,
		{
			service,
			database,
			holder,
		}: { readonly service: string; readonly database: Database; readonly holder: string },
	) {
		this.#parts = parts;
		this.#service = service;
		this.#database = database;
		this.#grant = { name: `crdts/${service}`, holder };
		this.#task = new BackgroundTask({
			clock: parts.host.clock,
			intervalMs: renewalMsOf(holder),
			run: async () => {
				if (await this.#hold()) return;
				parts.telemetry.log('error', 'the CRDTs of another process cannot be reached', { service });
			},
			// The database reports its own outages.
			onError: () => {},
		});
	}

	/** Waits until the lease of a crashed process has expired. @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
	async start(): Promise<void> {
		const { clock } = this.#parts.host;
		const query = sql`select name, holder, renewal from flotilla_leases where name = ${this.#grant.name}`;
		let seen: ObservedGrant | undefined;
		while (!(await this.#hold())) {
			const [row] = await readGrants(this.#database, query);
			if (row === undefined) continue;
			if (seen !== undefined && seen.renewal !== Number(row.renewal)) throw this.#rejection();
			seen = observeGrant(row, seen, clock);
			if (seen.stillMs < 3 * renewalMsOf(seen.holder))
				await sleep(clock, databaseLimits.pollIntervalMs, undefined);
			else await changeGrant(this.#database, expiryOf(seen));
		}
		this.#task.start(renewalMsOf(this.#grant.holder));
	}

	async close(): Promise<void> {
		const hasStarted = this.#task.isActive;
		await this.#task.close();
		// If the release fails, the lease expires. Other connected processes take it again.
		if (hasStarted) await changeGrant(this.#database, releaseOf(this.#grant)).catch(() => {});
	}

	/** Takes or renews the lease. Returns false if it has another holder. */
	#hold(): Promise<boolean> {
		const { name, holder } = this.#grant;
		return changeGrant(
			this.#database,
			sql`
			insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, 1)
			on conflict (name) do update set renewal = flotilla_leases.renewal + 1
			where flotilla_leases.holder = excluded.holder`,
		);
	}

	#rejection(): FlotillaError {
		const message = `The service '${this.#service}' did not start: another process runs it on this database server, and their CRDTs would never meet. Give each process a transport, with 'transport.listen' or --listen.`;
		return new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
}

function renewalMsOf(holder: string): number {
	return holder === connected ? crdtLimits.syncIntervalMs : crdtLimits.soleRenewalIntervalMs;
}
