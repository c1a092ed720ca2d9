import type { CallAdmission } from '../call/admission/call-admission.ts';
import type { Context } from '../context/context.ts';
import type { Database, ReadReplica, SqlSession, Transactions } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Histogram } from '../telemetry/histogram.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { admittedSnapshot } from './admitted-snapshot.ts';
import { SessionObserver } from './session-observer.ts';

interface ReplicaReadsParts {
	readonly database: Database;
	readonly host: Pick<Host, 'clock'>;
	readonly telemetry: Telemetry;
	readonly admission?: Pick<CallAdmission, 'enterDatabase'> | undefined;
}

/** Reads a database that has a replica at the level of each call, and records in the session of the call what it has seen. */
export class ReplicaReads {
	readonly sessions: SessionObserver;
	readonly #database: Database;
	readonly #replica: ReadReplica;
	readonly #admission: ReplicaReadsParts['admission'];
	readonly #ages: Readonly<Record<'causal' | 'eventual', Histogram>>;

	constructor(replica: ReadReplica, { database, host, telemetry, admission }: ReplicaReadsParts) {
		this.#admission = admission;
		this.#database = database;
		this.#replica = replica;
		this.sessions = new SessionObserver(async (seen) => {
			const askedAtMs = host.clock.wallMs();
			seen.place(database.name, await replica.position(), askedAtMs);
		});
		const agesOf = (consistency: string): Histogram =>
			telemetry.metrics.histogram(
				'flotilla.read.age',
				'Time since the replica that served a read was last known to be up to date.',
				{ 'db.namespace': database.name, consistency },
			);
		this.#ages = { causal: agesOf('causal'), eventual: agesOf('eventual') };
	}

	snapshot<T>(work: (session: SqlSession) => Promise<T>, context: Context): Promise<T> {
		const { consistency = 'strong', seen } = context;
		const { name } = this.#database;
		const { databases = [name] } = this.#replica;
		const atLeast =
			consistency === 'eventual'
				? 0
				: seen?.isUnplaced(name) === false
					? Math.max(...databases.map((one) => seen.positionIn(one)))
					: undefined;
		// A caller without a session, or without its position, may have seen anything.
		if (consistency === 'strong' || atLeast === undefined) {
			return this.sessions.read(context, () => this.#onPrimary(work, context));
		}
		const saw = (position: number, ageMs: number): void => {
			seen?.advance(name, position);
			this.#ages[consistency].record(ageMs);
		};
		const entered = this.#admission?.enterDatabase(context, 'weak reads');
		const primary: Pick<Transactions, 'snapshot'> = {
			snapshot: async (use) => {
				// Reads that wait for the primary must not fill the queue of the replica.
				(await entered)?.();
				return this.#onPrimary(use, context);
			},
		};
		const read = { atLeast, saw, primary };
		return admittedSnapshot(
			entered,
			{ snapshot: (use) => this.#replica.snapshot(use, read) },
			work,
		);
	}

	#onPrimary<T>(work: (session: SqlSession) => Promise<T>, context: Context): Promise<T> {
		return admittedSnapshot(this.#admission?.enterDatabase(context, 'reads'), this.#database, work);
	}
}
