import { findPrepared } from '../../database/sqlite/prepared-record.ts';
import { SqliteDatabase } from '../../database/sqlite/sqlite-database.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type {
	Database,
	Dialect,
	ExclusiveOptions,
	Isolation,
	PreparedTransaction,
	QueueLimit,
	ReadReplica,
	ReplicaRead,
	ScriptSession,
	SqlSession,
} from '../../host/database.ts';
import { InFlight } from '../../host/in-flight.ts';
import type { Group } from './group.ts';
import { replicationLimits } from './limits.ts';
import { Proposer } from './proposer.ts';
import { Recorder } from './recorder.ts';
import type { Store } from './store.ts';

/** A database of which each member has a copy. Every member reads and writes, as on a database server. */
export class ReplicatedDatabase implements Database {
	readonly name: string;
	readonly dialect: Dialect = 'sqlite';
	readonly kind = 'replicated';
	readonly transactionBytes: number = replicationLimits.changesBytes;
	readonly replica: ReadReplica;
	readonly #group: Group;
	readonly #store: Store;
	readonly #writes: SqliteDatabase;
	readonly #reads = new InFlight<Promise<unknown>>();
	#isClosed = false;

	/** @param groupCommit See `DatabaseDeclaration`. */
	constructor(group: Group, store: Store, groupCommit?: boolean) {
		const { reader: _reader, afterClose: _afterClose, ...file } = store.file;
		this.name = file.name;
		this.#group = group;
		this.#store = store;
		this.replica = {
			get databases() {
				return group.stores.names;
			},
			position: async () => store.index,
			snapshot: (work, read) => this.#snapshotAt(work, read),
		};
		const writer = new Recorder(file.writer);
		const agreement = new Proposer(group, store, writer);
		this.#writes = new SqliteDatabase({ ...file, writer, agreement, groupCommit });
	}

	transaction<T>(work: (session: SqlSession) => Promise<T>, isolation?: Isolation): Promise<T> {
		return this.#writes.transaction(work, isolation);
	}

	snapshot<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		return this.#whenCurrent(() => this.#store.local.snapshot(work));
	}

	prepare<T>(
		id: string,
		work: (session: SqlSession) => Promise<T>,
		limit?: QueueLimit,
	): Promise<T> {
		return this.#writes.prepare(id, work, limit);
	}

	decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		return this.#writes.decide(id, outcome);
	}

	async prepared(): Promise<readonly PreparedTransaction[]> {
		const { local, file } = this.#store;
		const find = () => findPrepared(file.writer, this.nowMs());
		const found = await this.#whenCurrent(() => local.withWriter(find));
		return found === undefined ? [] : [{ id: found.id, ageMs: found.ageMs }];
	}

	exclusive<T>(
		work: (session: ScriptSession) => Promise<T>,
		options?: ExclusiveOptions,
	): Promise<T> {
		return this.#writes.exclusive(work, options);
	}

	notify(message: string): void {
		if (!this.#isClosed) this.#group.notices.send(this.name, message);
	}

	onNotify(listener: (message: string) => void): void {
		this.#group.notices.listen(this.name, (message) => {
			if (!this.#isClosed) listener(message);
		});
	}

	nowMs(): number {
		return this.#group.clock.nowMs();
	}

	purge(): void {
		void this.#group.purge(this.name);
	}

	/** The copy stays open for the entries of other members, until the group closes. */
	async close(): Promise<void> {
		this.#isClosed = true;
		await Promise.all([this.#writes.close(), Promise.allSettled(this.#reads.values())]);
	}

	#snapshotAt<T>(
		work: (session: SqlSession) => Promise<T>,
		{ atLeast, saw }: ReplicaRead,
	): Promise<T> {
		const report = (): void => saw(this.#store.index, this.#group.ageMs);
		return this.#whenCurrent(() => this.#store.local.snapshot(work).finally(report), atLeast);
	}

	/** Reads this copy once it has every write that any member has acknowledged, or else the entry `enough`. */
	async #whenCurrent<T>(read: () => Promise<T>, enough?: number): Promise<T> {
		if (this.#isClosed) {
			const message = `Database ${this.name} has been closed.`;
			throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message);
		}
		const ready =
			enough === undefined ? this.#group.current() : this.#group.reachedOrCurrent(enough);
		const reading = ready.then(read);
		this.#reads.add(reading);
		return reading.finally(() => this.#reads.delete(reading));
	}
}
