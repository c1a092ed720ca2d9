import type { CallAdmission } from '../call/admission/call-admission.ts';
import type { CallContext } from '../call/call-context.ts';
import type { Context } from '../context/context.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import type { Database, ReadReplica, SqlSession, Transactions } from '../host/database.ts';
import type { Histogram } from '../telemetry/histogram.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { admittedSnapshot } from './admitted-snapshot.ts';

type Handler = (input: never, call: never) => unknown;

interface ReplicaReadsParts {
	readonly database: Database;
	readonly telemetry: Telemetry;
	readonly admission?: Pick<CallAdmission, 'enterDatabase'> | undefined;
}

/** Reads a database that has a replica at the level of each call, and records in the session of the call what it has seen. */
export class ReplicaReads {
	readonly #database: Database;
	readonly #replica: ReadReplica;
	readonly #admission: ReplicaReadsParts['admission'];
	readonly #ages: Readonly<Record<'causal' | 'eventual', Histogram>>;

	constructor(
		replica: ReadReplica,
		{ database, telemetry: { metrics }, admission }: ReplicaReadsParts,
	) {
		this.#admission = admission;
		this.#database = database;
		this.#replica = replica;
		const agesOf = (consistency: string): Histogram =>
			metrics.histogram(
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
				: seen && Math.max(...databases.map((one) => seen.positionIn(one)));
		// A caller without a session may have seen anything.
		if (consistency === 'strong' || atLeast === undefined) {
			return this.#observed(context, () => this.#onPrimary(work, context));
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

	/** Wraps a whole command, because its result may also come from an earlier attempt, a concurrent one, or stored work. */
	command(run: Handler): Handler {
		return (input, call: CallContext) =>
			this.#observed(
				call,
				async () => run(input, call as never),
				() => !call.operation.idempotent || call.command?.effect !== 'none',
			);
	}

	/** Advances the session after a result. A declared error is a result too. */
	async #observed<T>(
		{ seen }: Context,
		work: () => Promise<T>,
		usedDatabase = () => true,
	): Promise<T> {
		let hasSeen = false;
		try {
			const result = await work();
			hasSeen = usedDatabase();
			return result;
		} catch (error) {
			hasSeen = isDeclaredError(error);
			throw error;
		} finally {
			if (hasSeen) seen?.advance(this.#database.name, await this.#replica.position());
		}
	}
}
