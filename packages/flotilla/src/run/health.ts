import { sql } from '../database/statements/sql.ts';
import type { Database } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import { type App, contractsOf, isExternalApi } from '../service/app.ts';
import type { Service } from '../service/service.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import type { Health } from './fleet.ts';
import { runLimits } from './limits.ts';

type Part = Health['parts'][number];

export interface HealthCheckParts {
	readonly host: Host;
	readonly app: App;
	/** The services that run here. */
	readonly services: readonly Service[];
	readonly databases: ReadonlyMap<string, Database>;
	readonly peers: Peers;
	/** The path of the data directory. */
	readonly directory: string;
	readonly limits: Limits;
	/** Begins the checks of further parts of this process. */
	readonly further: () => readonly (readonly [name: string, check: Promise<unknown>])[];
}

/** Checks whether the parts of a process work. Callers that ask at the same time share one check. */
export class HealthCheck {
	readonly #parts: HealthCheckParts;
	/** The services in other processes on which this one depends, such as `orders@1`. */
	readonly #elsewhere: readonly string[];
	#running: Promise<Health> | undefined;
	#last: { readonly health: Health; readonly untilMs: number } | undefined;

	constructor(parts: HealthCheckParts) {
		this.#parts = parts;
		const { app, services, peers } = parts;
		const needed = services
			.flatMap(({ needs }) => Object.values(needs))
			.filter((need) => !isExternalApi(app, need));
		// A process without services is there to call those of the app.
		const called = services.length > 0 ? needed : contractsOf(app);
		const names = called.map(({ name, version }) => `${name}@${version}`);
		this.#elsewhere = [...new Set(names)].filter((name) => !peers.serves(name));
	}

	/** `ready` says whether the process can do its work. */
	run(): Promise<Health> {
		this.#running ??= this.#run().finally(() => {
			this.#running = undefined;
		});
		return this.#running;
	}

	/** Like `run`, but reuses a recent result. */
	async cached(): Promise<Health> {
		const last = this.#last;
		const isRecent = last !== undefined && this.#parts.host.clock.monotonicMs() < last.untilMs;
		return isRecent ? last.health : this.run();
	}

	async #run(): Promise<Health> {
		const { host, databases, peers, services } = this.#parts;
		// All embedded databases are in the data directory, so one probe of its disk serves them all.
		const embedded = databases.values().find(({ kind }) => kind === 'embedded');
		const disk = embedded && this.#fillDisk(embedded.name);
		const [own, others] = await Promise.all([
			Promise.all([
				...databases.values().map((database) => this.#copiesHealth(database, disk)),
				...this.#parts.further().map(async ([name, check]) => [await this.#part(name, check)]),
			]),
			Promise.all(
				this.#elsewhere.map((service) => this.#part(`service ${service}`, peers.reach(service))),
			),
		]);
		// A process that runs no services is useful as long as it reaches one.
		const canCall =
			services.length > 0 || others.length === 0
				? others.every(({ ok }) => ok)
				: others.some(({ ok }) => ok);
		// A standby serves weak reads, which a load balancer would otherwise take away too.
		const canServe = own.every((copies) => copies.some(({ ok }) => ok));
		const health = { ready: canCall && canServe, parts: [...own.flat(), ...others] };
		this.#last = { health, untilMs: host.clock.monotonicMs() + runLimits.healthCacheMs };
		return health;
	}

	/** The state of a database, and of its standby if it has one. */
	async #copiesHealth(
		database: Database,
		disk: Promise<void> | undefined,
	): Promise<readonly Part[]> {
		const checked = database.replica?.check?.();
		const { healthCheckTimeoutMs } = this.#parts.limits;
		if (checked === undefined)
			return [await this.#databaseHealth(database, disk, healthCheckTimeoutMs)];
		// One working copy decides, and the probe of a load balancer must not time out over the other.
		const briefMs = Math.min(runLimits.healthWithStandbyMs, healthCheckTimeoutMs);
		const checkWithin = (timeoutMs: number) =>
			Promise.all([
				this.#databaseHealth(database, disk, timeoutMs),
				this.#part(`standby ${database.name}`, checked, timeoutMs),
			]);
		const brief = await checkWithin(briefMs);
		const isKnown = brief.some(({ ok }) => ok) || briefMs === healthCheckTimeoutMs;
		return isKnown ? brief : checkWithin(healthCheckTimeoutMs - briefMs);
	}

	async #databaseHealth(
		database: Database,
		disk: Promise<void> | undefined,
		timeoutMs: number,
	): Promise<Part> {
		const read = (database.reserved ?? database).snapshot((session) =>
			session.query(sql`select 1`),
		);
		const checks = database.kind !== 'embedded' ? [read] : [read, disk];
		// A write may have to wait for others: a busy database is no broken one.
		const [state, written] = await Promise.all([
			this.#part(`database ${database.name}`, Promise.all(checks), timeoutMs),
			this.#part(`database ${database.name}`, this.#write(database), timeoutMs),
		]);
		return state.ok && written.reason !== late ? written : state;
	}

	/** Writes a record that has expired, so that it will be deleted. */
	#write(database: Database): Promise<unknown> {
		const { host, peers } = this.#parts;
		const expiredMs = host.clock.wallMs() - 1;
		return (database.reserved ?? database).transaction(
			(session) =>
				session.query(sql`
					insert into flotilla_once (scope, key, input_digest, outcome, value, expires_at_ms, version)
					values ('health', ${peers.instance}, '', 'seen', '', ${expiredMs}, 1)
					on conflict (scope, key) do update set expires_at_ms = excluded.expires_at_ms`),
			'read-committed',
		);
	}

	/** When the disk is full, an embedded database may still have room in its own files for a while. */
	async #fillDisk(name: string): Promise<void> {
		const { host, directory } = this.#parts;
		const path = `${directory}/${name}.health`;
		const file = await host.disk.open(path, { create: true, mode: 0o600 });
		try {
			await file.append(new Uint8Array(runLimits.diskFreeBytes));
		} finally {
			await file.close();
			await host.disk.remove(path);
		}
	}

	/** The state of a part by a check of it, which has limited time. */
	#part(
		name: string,
		check: Promise<unknown>,
		timeoutMs = this.#parts.limits.healthCheckTimeoutMs,
	): Promise<Part> {
		return new Promise((resolve) => {
			const settle = (part: Part): void => {
				timer.cancel();
				resolve(part);
			};
			const timer = this.#parts.host.clock.setTimer(timeoutMs, () =>
				settle({ name, ok: false, reason: late }),
			);
			check.then(
				() => settle({ name, ok: true }),
				(error: { readonly code?: string }) =>
					settle({ name, ok: false, reason: error.code ?? 'failed' }),
			);
		});
	}
}

const late = 'FLOTILLA_DEADLINE_EXCEEDED';
