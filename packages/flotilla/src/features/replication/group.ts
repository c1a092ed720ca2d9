import { hex } from '../../context/hex.ts';
import type { SqliteFile } from '../../database/sqlite/sqlite-database.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Timer } from '../../host/clock.ts';
import type { MemberNetwork } from '../consensus/member-network.ts';
import type { Replica, ReplicaOptions, ReplicaStatus } from '../consensus/replica.ts';
import { startReplica } from '../consensus/start-replica.ts';
import { decodeLine, encodeEntry, encodeLine } from './entry.ts';
import { GroupClock } from './group-clock.ts';
import { type Grant, Leader, leaderRequests } from './leader.ts';
import { replicationLimits } from './limits.ts';
import { MajorityWait } from './majority-wait.ts';
import { Notices } from './notices.ts';
import type { MemberOptions } from './options.ts';
import { Stores } from './stores.ts';

type LeaderRequest = (typeof leaderRequests)[number];

/** One member's way to the log that all its databases share. */
export class Group {
	readonly network: MemberNetwork;
	readonly clock: GroupClock;
	readonly stores: Stores;
	readonly notices: Notices;
	readonly wait: MajorityWait;
	readonly #idPrefix: string;
	#idCount = 0;
	#replica: Replica | undefined;
	/** Present while this member leads. */
	#leader: Leader | undefined;
	#advanced = Promise.withResolvers<void>();
	/** Causal reads that wait for an entry. */
	readonly #readers = new Set<() => void>();
	/** The state has every entry that was decided before this time. */
	#currentAtMs = 0;
	#nextRead: Promise<void> | undefined;
	#compaction: Timer | undefined;
	#isClosed = false;

	constructor(network: MemberNetwork, openFile: (database: string) => Promise<SqliteFile>) {
		const { clock, crypto } = network.host;
		this.network = network;
		this.clock = new GroupClock(clock);
		this.notices = new Notices(network, () => this.#others());
		this.wait = new MajorityWait(clock, network.member);
		this.#idPrefix = hex(crypto.randomBytes(8));
		this.stores = new Stores({
			openFile,
			clock: this.clock,
			advanced: () => {
				this.#advanced.resolve();
				this.#advanced = Promise.withResolvers();
				for (const check of this.#readers) check();
			},
			purged: () => this.#planCompaction(),
		});
		for (const name of leaderRequests) {
			network.handle(`replication/${name}`, (body) => this.#respond(name, body));
		}
	}

	/** `undefined` until the log is open. */
	get status(): ReplicaStatus | undefined {
		return this.#replica?.status;
	}

	/** Opens the log in `directory`, and waits until this member has caught up with a majority, or `signal` aborts. */
	async join(
		directory: string,
		{
			protocol,
			snapshotAfterEntries: entries,
			signal,
			areAllCopies,
		}: MemberOptions & Pick<ReplicaOptions, 'signal' | 'areAllCopies'>,
	): Promise<void> {
		this.#replica = await startReplica(this.network, {
			group: 'databases',
			directory,
			protocol,
			signal,
			areAllCopies,
			state: this.stores,
			changed: () => this.#leaderChanged(),
			// A short log in memory too, or members that lag would hardly ever need a snapshot.
			...(entries && {
				snapshotAfter: { entries, bytes: entries * 1024 },
				tuning: { keptBytes: entries * 64 },
			}),
		});
		const warning = this.network.host.clock.setTimer(replicationLimits.quorumTimeoutMs, () =>
			this.network.log('warn', 'this member waits for a majority', {}),
		);
		await this.#untilResponse(() => this.current(), signal);
		warning.cancel();
	}

	/**
	 * Resolves when this member has applied every entry that was decided before the call.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`
	 */
	current(): Promise<void> {
		this.#nextRead ??= Promise.resolve().then(async () => {
			this.#nextRead = undefined;
			const askedMs = this.network.host.clock.monotonicMs();
			await this.wait.retry(
				() => this.#replica?.read() ?? Promise.reject(new Error('The log is not open yet.')),
			);
			this.#currentAtMs = Math.max(this.#currentAtMs, askedMs);
		});
		return this.#nextRead;
	}

	/** The time since this member was last known to have every decided entry. */
	get ageMs(): number {
		return this.network.host.clock.monotonicMs() - this.#currentAtMs;
	}

	/** Like `reached`, but also ends with `current`, because a client may name an entry that will never exist. */
	async reachedOrCurrent(index: number): Promise<void> {
		if (this.stores.appliedIndex() >= index) return;
		const reached = Promise.withResolvers<void>();
		const check = (): void => {
			if (this.stores.appliedIndex() >= index) reached.resolve();
		};
		this.#readers.add(check);
		await Promise.race([reached.promise, this.current()]).finally(() =>
			this.#readers.delete(check),
		);
	}

	/** Resolves when this member has applied the entry. Throws like `current`. */
	async reached(index: number): Promise<void> {
		if (this.stores.appliedIndex() >= index) return;
		await this.wait.retry(async () => {
			while (this.stores.appliedIndex() < index) await this.#advanced.promise;
		});
	}

	/** Waits for a turn to write, and for the entries of earlier turns. Returns its id. Throws like `current`. */
	async takeTurn(database: string, ttlMs: number): Promise<string> {
		const id = this.#idPrefix + (this.#idCount++).toString(36);
		const request = encodeLine({ database, member: this.network.member, id, lastsMs: ttlMs });
		const grant = decodeLine<Grant>(await this.wait.retry(() => this.#ask('turn', request)));
		this.clock.follow(grant.atMs);
		await this.reached(grant.index);
		return id;
	}

	releaseTurn(database: string, id: string): void {
		// If the message is lost, the turn expires.
		this.#ask('release', encodeLine({ database, id })).catch(() => {});
	}

	/** Resolves when this member is first in the line of a database; with false if it has asked again before. */
	async waitInLine(database: string, waitedMs: number): Promise<boolean> {
		const { member } = this.network;
		const lastsMs = replicationLimits.writeTurnMs;
		const request = encodeLine({ database, member, id: member, lastsMs, waitedMs });
		return decodeLine<boolean>(await this.#ask('wait', request));
	}

	leaveLine(database: string): void {
		// If the message is lost, the place expires.
		this.#ask('leave', encodeLine({ database, id: this.network.member })).catch(() => {});
	}

	/** Sends an entry to each leader until `outcome` resolves. Throws like `current`; the entry may still count. */
	propose<T>(entry: Uint8Array, outcome: Promise<T>): Promise<T> {
		return this.wait.retry(() => this.#ask('propose', entry).then(() => outcome), outcome);
	}

	/** Makes all members purge a database, as soon as a majority responds. */
	async purge(database: string): Promise<void> {
		const entry = encodeEntry({ kind: 'purge', database });
		await this.#untilResponse(() => this.wait.retry(() => this.#ask('propose', entry)));
	}

	async #untilResponse(ask: () => Promise<unknown>, signal?: AbortSignal): Promise<void> {
		while (!this.#isClosed && !signal?.aborted) {
			try {
				await ask();
				return;
			} catch {
				// Each attempt has waited.
			}
		}
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.wait.close();
		await this.#replica?.close();
		this.#compaction?.cancel();
		this.#leader?.close();
		await this.network.close();
		await this.stores.close();
	}

	#others(): readonly string[] {
		const others = this.status?.members.filter(({ name }) => name !== this.network.member) ?? [];
		return others.map(wayTo);
	}

	#ask(name: LeaderRequest, body: Uint8Array): Promise<Uint8Array> {
		const { member, members } = this.network;
		const leader = this.status?.leader ?? member;
		if (leader === member) return this.#respond(name, body);
		const added = members.has(leader)
			? undefined
			: this.status?.members.find((one) => one.name === leader);
		return this.network.request(added ? wayTo(added) : leader, `replication/${name}`, body);
	}

	async #respond(name: LeaderRequest, body: Uint8Array): Promise<Uint8Array> {
		if (this.#leader !== undefined) return this.#leader[name](body);
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', `${this.network.member} does not lead.`);
	}

	#leaderChanged(): void {
		const replica = this.#replica;
		if (replica === undefined) return;
		const { leader, isWriter } = replica.status;
		const parts = {
			replica,
			stores: this.stores,
			clock: this.clock,
			timers: this.network.host.clock,
		};
		this.#leader?.close();
		this.#leader = isWriter ? new Leader(parts) : undefined;
		this.wait.leaderChanged(leader !== undefined);
	}

	#planCompaction(): void {
		this.#compaction ??= this.network.host.clock.setTimer(replicationLimits.purgeDelayMs, () => {
			this.#compaction = undefined;
			this.#replica?.compact();
		});
	}
}

/** Names a member for the network, even one that joined after this process got its list. */
export function wayTo({ name, address }: Record<'name' | 'address', string>): string {
	return `${name}~@${address}`;
}
