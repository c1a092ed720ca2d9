import type { Formats, LogCore, LogEffects, LogInput, Status } from '@flotilla/protocols';
import { sleep } from '../../call/sleep.ts';
import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { Applier } from './applier.ts';
import { CoreDriver } from './core-driver.ts';
import type { DiskLog } from './disk-log.ts';
import { GroupPort } from './group-port.ts';
import { type Identity, nameOf } from './identity.ts';
import { consensusLimits } from './limits.ts';
import type { MemberNetwork } from './member-network.ts';
import type { Proposed, Replica, ReplicaOptions, ReplicaStatus } from './replica.ts';
import { Snapshots } from './snapshots.ts';
import { Waiters } from './waiters.ts';
import type { Witness } from './witness.ts';

const handOverMs = 500;

type Effects = LogEffects<unknown, unknown>;

export interface ReplicaParts extends ReplicaOptions {
	readonly network: MemberNetwork;
	readonly identity: Identity;
	readonly formats: Formats<unknown, unknown>;
	readonly core: LogCore<unknown, unknown>;
	readonly log: DiskLog;
	readonly witness: Witness;
	readonly stateIndex: number;
	/** Gives the log up durably, so that the next start rejoins the group without it. */
	readonly retire: (reason: string) => Promise<void>;
}

/** Carries out the effects of Raft or Paxos. docs/optional/consensus.md lists the duties. */
export class RunningReplica implements Replica {
	readonly #parts: ReplicaParts;
	readonly #driver: CoreDriver<unknown, unknown, LogInput<unknown>, Effects>;
	readonly #applier: Applier;
	readonly #snapshots: Snapshots;
	readonly #waiters: Waiters;
	readonly #port: GroupPort;
	readonly #idPrefix: string;
	#idCount = 0;
	/** The status of the core at the last drain. */
	#seen: Status;
	/** While the core is the writer: the state needs this entry before this member may write. */
	#writesFrom = Infinity;
	#announced = '';
	/** Reads share this one until its question has left. */
	#nextRead: Promise<void> | undefined;
	#isStopped = false;

	constructor(parts: ReplicaParts) {
		const { network, identity, core, group } = parts;
		const { clock, crypto } = network.host;
		const step = (input: LogInput<unknown>): void => this.#driver.step(input);
		const failed = (error: unknown): void => this.#driver.fail(error);
		this.#parts = parts;
		this.#idPrefix = hex(crypto.randomBytes(8));
		this.#seen = core.inspect();
		this.#waiters = new Waiters(`The member ${network.member} of ${group}`);
		const position = { ...this.#seen.decided, index: 0, head: '' };
		this.#applier = new Applier({ ...parts, position, failed, advanced: () => this.#advanced() });
		this.#snapshots = new Snapshots({ ...parts, applier: this.#applier, step, failed });
		this.#port = new GroupPort({
			...parts,
			step,
			exposed: (by) => void this.#endAsOlderCopy(by).catch(failed),
			inspect: () => core.inspect(),
			status: () => this.status,
			nextId: () => this.#nextId(),
			receive: (from, message) => {
				if (!this.#isBehind) this.#driver.receive(from, message);
			},
		});
		this.#driver = new CoreDriver({
			...parts,
			clock,
			self: identity.id,
			send: (to, message) => this.#port.send(to, message),
			drained: (effects) => this.#drained(effects),
			failed: (error) => {
				this.#stop();
				network.host.end(`its member of ${group} failed`, error);
			},
		});
		step({ kind: 'wake' });
	}

	get status(): ReplicaStatus {
		const { network, identity } = this.#parts;
		const { leader, term, decided, followers } = this.#seen;
		const { voters, learners } = decided.membership;
		const own = leader === identity.id ? [{ member: leader, index: decided.index }] : [];
		return {
			member: network.member,
			leader: leader && nameOf(leader),
			term,
			isWriter: this.#isWriter,
			decidedIndex: decided.index,
			appliedIndex: this.#applier.position.index,
			get members() {
				return [...voters, ...learners].sort().map((id) => ({
					name: nameOf(id),
					address: network.addressOf(id),
					isVoter: voters.includes(id),
					index: [...own, ...followers].find(({ member }) => member === id)?.index,
				}));
			},
		};
	}

	get head(): string {
		return this.#applier.position.head;
	}

	propose(data: Uint8Array, base: string): Proposed {
		const id = this.#nextId();
		const decided = this.#waiters.proposal(id);
		if (this.#isStopped) this.#waiters.rejected({ id, reason: 'not-leader' });
		else this.#driver.step({ kind: 'propose', id, base, data });
		return { id, decided };
	}

	read(): Promise<void> {
		if (this.#isStopped) return Promise.reject(this.#waiters.error('has stopped'));
		if (this.#nextRead === undefined) {
			const id = this.#nextId();
			this.#nextRead = this.#waiters.read(id, this.#parts.network.host.clock.monotonicMs());
			this.#driver.step({ kind: 'read', id });
		}
		return this.#nextRead;
	}

	compact(): void {
		this.#snapshots.wantedIndex = this.#seen.decided.index;
	}

	async close(): Promise<void> {
		await this.#handOver();
		this.#stop();
		await Promise.all([this.#driver.close(), this.#applier.close(), this.#port.close()]);
		await this.#snapshots.close();
	}

	get #isWriter(): boolean {
		return !this.#isStopped && this.#applier.position.index >= this.#writesFrom;
	}

	get #isBehind(): boolean {
		return this.#driver.backlogBytes + this.#applier.backlogBytes > consensusLimits.backlogBytes;
	}

	#nextId(): string {
		return this.#idPrefix + (this.#idCount++).toString(36);
	}

	#drained(effects: Effects): void {
		const status = this.#parts.core.inspect();
		const { snapshot } = status;
		this.#nextRead = undefined;
		if (effects.restore !== undefined) this.#snapshots.restore(effects.restore);
		for (const decided of effects.decided) {
			this.#waiters.decided(decided);
			this.#applier.add(decided);
		}
		for (const read of effects.readable) this.#waiters.readable(read);
		for (const rejection of effects.rejected) this.#waiters.rejected(rejection);
		for (const request of effects.piecesToLoad) this.#snapshots.serve(request, snapshot);
		for (const piece of effects.piecesToStore) this.#snapshots.store(piece);
		if (effects.startsOver && snapshot !== undefined) {
			this.#driver.afterSync(() => this.#snapshots.keepOnly(snapshot));
		}
		if (status.role !== 'leader' || status.term !== this.#seen.term) {
			if (this.#seen.role === 'leader') this.#parts.network.host.onState?.('replication.deposed');
			this.#waiters.deposed();
			this.#writesFrom = Infinity;
		}
		if (status.isWriter) this.#writesFrom = Math.min(this.#writesFrom, status.decided.index);
		this.#seen = status;
		this.#snapshots.takeIfDue(status);
		this.#advanced();
	}

	#advanced(): void {
		const { network, group, changed } = this.#parts;
		const { leader, term } = this.#seen;
		this.#waiters.resolveReads(this.#applier.position.index, network.host.clock.monotonicMs());
		const role = `${leader} ${term} ${this.#isWriter}`;
		if (role === this.#announced) return;
		this.#announced = role;
		if (this.#isWriter) network.log('info', 'this member is the writer', { group, term });
		changed?.();
	}

	/** Stays until the successor leads, because it may need this member's vote. */
	async #handOver(): Promise<void> {
		const { network, identity } = this.#parts;
		const { clock } = network.host;
		if (this.#seen.role !== 'leader') return;
		this.#driver.step({ kind: 'hand-over' });
		const untilMs = clock.monotonicMs() + handOverMs;
		const hasSuccessor = (): boolean => (this.#seen.leader ?? identity.id) !== identity.id;
		while (!this.#isStopped && !hasSuccessor() && clock.monotonicMs() < untilMs) {
			await sleep(clock, 5, undefined);
		}
	}

	async #endAsOlderCopy(witness: string): Promise<never> {
		const { directory, retire } = this.#parts;
		const reason = `${directory} is an older copy, or its disk has lost writes: ${witness} has seen a longer log`;
		this.#stop();
		await retire(reason);
		throw new FlotillaError(
			'FLOTILLA_DATA_MISMATCH',
			`${reason}. Start this member again, and it rejoins empty.`,
		);
	}

	#stop(): void {
		this.#isStopped = true;
		this.#port.stop();
		this.#waiters.close();
	}
}
