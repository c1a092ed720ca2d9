/**
 * PBFT: Castro and Liskov, "Practical Byzantine Fault Tolerance" (OSDI 1999), section 4. This file
 * has requests and view changes (4.4, 4.5.2), `view.ts` the normal case (4.2), `execution.ts` the
 * checkpoints (4.3), and `group.ts` the checks of all proofs.
 *
 * Invariants, while at most f of 3f + 1 members are faulty:
 * - At most one batch is prepared for a sequence number in a view.
 * - Every later view inherits a committed batch, so correct members execute the same batches.
 * - A request runs at most once, and only if its client has signed it.
 * - A client accepts only a result that a correct member has computed.
 *
 * Differences from the paper:
 * - Votes wait for the disk, so a member that restarts does not count as faulty.
 * - A new view does not carry the set O. Every member computes it from the view changes.
 * - Only messages that become proofs are signed. The others rely on the runtime's authentication.
 * - Members repair losses by periodic status messages (Castro's thesis, 2001, section 5.2), and take
 *   a batch from any f + 1 that have committed it.
 * - Clients send to all members. The timer watches the oldest request, so no client starves.
 * - Proofs carry whole batches, and a state travels in one message. There are no tentative
 *   executions, read-only requests, or changes of members.
 *
 * @module
 */
import type { Core, Input, Member, Of } from '../core/core.ts';
import { Outbox } from '../core/outbox.ts';
import { Client } from './client.ts';
import { Execution } from './execution.ts';
import { Group } from './group.ts';
import { formats, type PbftMessage, type PbftRecord, type Prepared } from './messages.ts';
import type { PbftEffects, PbftOptions, PbftProtocol } from './protocol.ts';
import { dropUpTo } from './tally.ts';
import { type Lasting, View } from './view.ts';

/** Practical Byzantine Fault Tolerance, with batches, checkpoints and view changes. */
export const pbft: PbftProtocol = {
	name: 'pbft',
	...formats,
	create: (options) => new Replica(options),
	createClient: (options) => new Client(options),
};

/** Bounds the timeout, so that a long outage is not followed by as long a wait. */
const DOUBLINGS_MAX = 5;

class Replica implements Core<Input<PbftMessage>, PbftEffects> {
	readonly #outbox = new Outbox<PbftMessage, PbftRecord>();
	readonly #prepared = new Map<number, Prepared>();
	readonly #group: Group;
	readonly #execution: Execution;
	readonly #lasting: Lasting;
	#view = 0;
	/** Absent during a view change, so a member cannot vote in a view that it has left. */
	#active: View | undefined;
	/** The latest view change of each member. */
	readonly #changes = new Map<Member, Of<PbftMessage, 'view-change'>>();
	/** One request of each client that is not executed, oldest first. */
	readonly #waiting = new Map<Member, Of<PbftMessage, 'request'>>();
	/** The members whose status got a reply in this interval. A liar gets no more by asking more. */
	readonly #helped = new Set<Member>();
	#nowMs: number;
	#repeatAtMs: number;
	#suspectAtMs = Infinity;
	#doublings = 0;

	constructor(options: PbftOptions) {
		const { self, members, clients, machine, nowMs, records } = options;
		if (!members.includes(self))
			throw new TypeError(`${self} is none of the members [${members}].`);
		const group = new Group(options, clients);
		const outbox = this.#outbox;
		this.#group = group;
		this.#execution = new Execution({ group, outbox, machine });
		this.#lasting = { group, outbox, execution: this.#execution, prepared: this.#prepared };
		this.#active = new View(this.#lasting);
		this.#nowMs = nowMs;
		this.#repeatAtMs = nowMs + group.tuning.repeatMs;
		for (const record of records) this.#apply(record);
	}

	step(nowMs: number, input: Input<PbftMessage>): void {
		const { stable, sequence } = this.#execution;
		this.#nowMs = nowMs;
		if (input.kind === 'wake') this.#wake();
		else if (input.message.kind === 'request') this.#request(input.from, input.message);
		else if (this.#group.members.includes(input.from)) this.#receive(input.from, input.message);
		if (this.#execution.sequence !== sequence) this.#dropExecuted();
		if (this.#execution.stable !== stable) this.#startOver();
		if (this.#suspectAtMs === Infinity && this.#expectsProgress()) {
			this.#suspectAtMs = nowMs + this.#group.tuning.timeoutMs * 2 ** this.#doublings;
		}
	}

	drain(): PbftEffects {
		this.#active?.order(this.#waiting);
		const effects = this.#outbox.drain(Math.min(this.#repeatAtMs, this.#suspectAtMs));
		return Object.assign(effects, { view: this.#view, executed: this.#execution.news.splice(0) });
	}

	#receive(from: Member, message: PbftMessage): void {
		switch (message.kind) {
			case 'pre-prepare':
			case 'prepare':
			case 'commit':
				this.#active?.receive(from, message);
				break;
			case 'executed':
			case 'checkpoint':
			case 'stable':
				this.#execution.receive(from, message);
				break;
			case 'view-change':
				if (message.member === from) this.#countChange(message);
				break;
			case 'new-view':
				if (this.#mayEnter(message.view) && this.#group.isNewView(message)) this.#write(message);
				break;
			case 'status':
				if (!this.#helped.has(from)) this.#help(from, message);
		}
	}

	#request(from: Member, request: Of<PbftMessage, 'request'>): void {
		const { client } = request;
		if (this.#execution.hasExecuted(request)) {
			if (from === client) this.#execution.reply(client);
			return;
		}
		if (request.number <= (this.#waiting.get(client)?.number ?? 0)) return;
		if (!this.#group.isRequest(request)) return;
		// A newer request goes to the end of the line, or a client could have any primary deposed.
		this.#stopWaiting(client);
		this.#waiting.set(client, request);
	}

	#dropExecuted(): void {
		for (const [client, request] of this.#waiting) {
			if (!this.#execution.hasExecuted(request)) continue;
			this.#stopWaiting(client);
			if (this.#active !== undefined) this.#doublings = 0;
		}
	}

	#stopWaiting(client: Member): void {
		const [oldest] = this.#waiting.keys();
		if (client === oldest && this.#active !== undefined) this.#suspectAtMs = Infinity;
		this.#waiting.delete(client);
	}

	/** A member that wants a new view alone waits for the others, instead of running further ahead. */
	#expectsProgress(): boolean {
		if (this.#active !== undefined) return this.#waiting.size > 0;
		return this.#viewReachedBy(this.#group.quorum) >= this.#view;
	}

	#viewReachedBy(count: number): number {
		const views = [...this.#changes.values()].map(({ view }) => view);
		return views.sort((one, other) => other - one)[count - 1] ?? 0;
	}

	#mayEnter(view: number): boolean {
		return view > this.#view || (view === this.#view && this.#active === undefined);
	}

	#wake(): void {
		if (this.#nowMs >= this.#suspectAtMs) this.#leaveFor(this.#view + 1);
		if (this.#nowMs < this.#repeatAtMs) return;
		this.#repeatAtMs = this.#nowMs + this.#group.tuning.repeatMs;
		this.#helped.clear();
		this.#broadcast({
			kind: 'status',
			view: this.#view,
			isActive: this.#active !== undefined,
			stable: this.#execution.stable.sequence,
			committed: this.#active?.committed ?? 0,
			executed: this.#execution.sequence,
		});
		// A faulty client may have contacted only this member, which would then suspect the primary alone.
		const [oldest] = this.#waiting.values();
		if (oldest !== undefined) this.#broadcast(oldest);
	}

	#help(to: Member, status: Of<PbftMessage, 'status'>): void {
		this.#helped.add(to);
		this.#execution.help(to, status);
		const origin = this.#active?.origin;
		const change = this.#changes.get(this.#group.self);
		if (status.view > this.#view) return;
		if (status.view === this.#view && status.isActive) this.#active?.help(to, status.committed);
		else if (origin !== undefined) this.#outbox.sendAfterSync(to, { ...origin, kind: 'new-view' });
		else if (change !== undefined) this.#outbox.sendAfterSync(to, change);
	}

	#leaveFor(view: number): void {
		this.#doublings = Math.min(this.#doublings + 1, DOUBLINGS_MAX);
		this.#write({ kind: 'view-change', view });
	}

	#announceChange(): void {
		const { self, members } = this.#group;
		const { stable } = this.#execution;
		const prepared = [...this.#prepared.values()];
		const statement = { kind: 'view-change', view: this.#view, stable, prepared } as const;
		const change = { ...statement, member: self, signature: this.#group.sign(statement) };
		for (const member of members) this.#outbox.sendAfterSync(member, change);
	}

	#countChange(change: Of<PbftMessage, 'view-change'>): void {
		const group = this.#group;
		const knownView = this.#changes.get(change.member)?.view ?? 0;
		if (change.view <= knownView || !this.#mayEnter(change.view)) return;
		if (!group.isViewChange(change)) return;
		this.#changes.set(change.member, change);
		// Liars alone cannot force a view change, and a member need not wait for its own timer.
		const wanted = this.#viewReachedBy(group.witnesses);
		if (wanted > this.#view) this.#leaveFor(wanted);
		if (this.#active === undefined && group.primaryOf(this.#view) === group.self) this.#beginView();
	}

	#beginView(): void {
		const changes = [...this.#changes.values()].filter(({ view }) => view === this.#view);
		if (changes.length < this.#group.quorum) return;
		const statement = { kind: 'new-view', view: this.#view, changes } as const;
		const newView = { ...statement, signature: this.#group.sign(statement) };
		this.#outbox.write(newView);
		this.#broadcast(newView);
		this.#apply(newView);
	}

	#broadcast(message: PbftMessage): void {
		const { self, members } = this.#group;
		for (const member of members) if (member !== self) this.#outbox.sendAfterSync(member, message);
	}

	#write(record: PbftRecord): void {
		this.#outbox.write(record);
		this.#apply(record);
	}

	/** Changes the state in memory and sends the votes that follow, also again after a restart. */
	#apply(record: PbftRecord): void {
		if (record.kind === 'accepted') this.#active?.accept(record.sequence, record.batch);
		else if (record.kind === 'prepared') this.#prepared.set(record.sequence, record);
		else if (record.kind === 'stable' || record.kind === 'executed') this.#execution.replay(record);
		else {
			this.#view = record.view;
			this.#suspectAtMs = Infinity;
			this.#active = record.kind === 'new-view' ? new View(this.#lasting, record) : undefined;
			if (this.#active === undefined) this.#announceChange();
			else this.#active.moveWindow();
		}
	}

	#startOver(): void {
		dropUpTo(this.#prepared, this.#execution.stable.sequence);
		this.#active?.moveWindow();
		this.#outbox.startOver([
			...this.#execution.records(),
			...this.#prepared.values().map((proof) => ({ ...proof, kind: 'prepared' }) as const),
			...(this.#active?.records() ?? [{ kind: 'view-change', view: this.#view } as const]),
		]);
	}
}
