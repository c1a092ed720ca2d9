import type {
	Decided,
	LogCore,
	LogEffects,
	LogInput,
	LogProtocol,
	Piece,
	PieceRequest,
	Position,
	Proposal,
	Snapshot,
	Status,
	Tuning,
} from '@flotilla/protocols';
import { CoreMachine } from './core-machine.ts';
import type { Datagrams } from './datagrams.ts';
import type { LogChecker } from './log-checker.ts';
import type { RegisterHistory } from './register-history.ts';
import type { Weather } from './weather.ts';
import { type CoreWorld, digestOf } from './world.ts';

/** The constants of a run. */
export interface LogSettings {
	readonly founders: readonly string[];
	readonly tuning: Partial<Tuning> & Pick<Tuning, 'electionMs'>;
	readonly weather: Weather;
	readonly entriesPerSnapshot: number;
}

/** The things that all replicas of a run share. */
export interface LogGroup extends LogSettings {
	readonly world: CoreWorld;
	readonly protocol: LogProtocol<unknown, unknown>;
	readonly network: Datagrams<unknown>;
	readonly checker: LogChecker;
	readonly history: RegisterHistory;
	readonly replicas: Map<string, LogReplica>;
}

type Effects = LogEffects<unknown, unknown>;

/** Everything that a crash destroys. */
class Memory {
	value = '';
	position: Position | undefined;
	snapshotIndex = 0;
	download: Uint8Array = new Uint8Array();
	/** For each read, the last index that was decided anywhere when it began. */
	readonly reads = new Map<string, number>();
	readable: Effects['readable'] = [];
	/** The last proposal of this member, unless it has ended. */
	lastProposed: string | undefined;
	ledTerm = 0;
}

/** A runtime that keeps one register on a replicated log, and reports to the checker. */
export class LogReplica {
	readonly machine: CoreMachine<unknown, unknown, LogInput<unknown>, Effects>;
	/** The index of the state that the last read has seen. */
	lastReadIndex = 0;
	readonly #group: LogGroup;
	readonly #name: string;
	/** The durable snapshots by digest. */
	readonly #snapshots = new Map<string, Uint8Array>();
	#core: LogCore<unknown, unknown> | undefined;
	#memory = new Memory();
	#starts = 0;
	#calls = 0;

	constructor(name: string, group: LogGroup) {
		const { world, protocol, founders, tuning, weather, network, replicas } = group;
		this.#group = group;
		this.#name = name;
		this.machine = new CoreMachine(world, {
			name,
			weather,
			codec: protocol.records,
			create: (records, nowMs) => {
				const random = (): number => world.draw();
				this.#starts++;
				this.#memory = new Memory();
				this.#core = protocol.create({ self: name, founders, records, nowMs, random, tuning });
				return this.#core;
			},
			send: (to, message) => {
				network.send(this.machine, (replicas.get(to) as LogReplica).machine, message);
			},
			carryOut: (effects) => this.#carryOut(effects),
		});
	}

	get status(): Status | undefined {
		return this.machine.isUp ? this.#core?.inspect() : undefined;
	}

	newId(): string {
		return `${this.#name}${++this.#calls}`;
	}

	/** Writes a new value, on top of this member's last proposal. */
	write(): Proposal {
		const id = this.newId();
		const base = this.#memory.lastProposed ?? this.#memory.position?.head ?? '';
		const proposal = { kind: 'propose', id, base, data: Buffer.from(id) } as const;
		this.#memory.lastProposed = id;
		this.#group.history.called(id, { kind: 'write', value: id });
		this.propose(proposal);
		return proposal;
	}

	propose(proposal: Proposal): void {
		this.#group.world.remark(this.#name, `proposes ${proposal.id}`);
		this.#group.checker.proposed(proposal);
		this.machine.notify(proposal);
	}

	read(): void {
		const id = this.newId();
		this.#memory.reads.set(id, this.#group.checker.latest.index);
		this.#group.history.called(id, { kind: 'read' });
		this.machine.notify({ kind: 'read', id });
	}

	#carryOut(effects: Effects): void {
		if (effects.records.length > 0) this.#watchRole();
		if (effects.restore !== undefined) this.#restore(effects.restore);
		for (const decided of effects.decided) this.#apply(decided);
		this.#resolveReads(effects.readable);
		for (const { id } of effects.rejected) {
			this.#group.checker.ended(id);
			if (!this.#memory.reads.delete(id)) this.#memory.lastProposed = undefined;
		}
		for (const request of effects.piecesToLoad) this.#load(request);
		for (const piece of effects.piecesToStore) this.#store(piece);
		this.#snapshotIfDue();
	}

	#watchRole(): void {
		const { world, checker, protocol } = this.#group;
		const { role, term } = this.status as Status;
		if (role !== 'leader' || term === this.#memory.ledTerm) return;
		const reign = protocol.name === 'raft' ? `term ${term}` : `ballot ${term}${this.#name}`;
		this.#memory.ledTerm = term;
		world.count('elections');
		world.onElected?.(this.#name);
		world.remark(this.#name, `leads ${reign}`);
		checker.leads(reign, `${this.#name} (start ${this.#starts})`);
	}

	#apply(decided: Decided): void {
		const { world, checker, history } = this.#group;
		const { id, data, position } = decided;
		const memory = this.#memory;
		checker.decided(this.#name, memory.position?.index ?? 0, decided);
		memory.position = position;
		if (data === undefined || id === memory.lastProposed) memory.lastProposed = undefined;
		if (data === undefined) return;
		memory.value = String.fromCharCode(...data);
		if (world.steps) world.remark(this.#name, `applies ${id} at index ${position.index}`);
		// The earliest possible response, from any member, leaves the least room for stale reads.
		history.responded(id, null);
	}

	#resolveReads(readable: Effects['readable']): void {
		const { world, history } = this.#group;
		const memory = this.#memory;
		if (readable.length + memory.readable.length === 0) return;
		const appliedIndex = memory.position?.index ?? 0;
		const all = [...memory.readable, ...readable];
		memory.readable = all.filter(({ index }) => index > appliedIndex);
		for (const { id, index } of all) {
			const least = memory.reads.get(id) ?? Infinity;
			if (index < least) {
				world.fail('a read sees all that was decided', `${id} got index ${index}, not ${least}`);
			}
			if (index > appliedIndex) continue;
			memory.reads.delete(id);
			this.lastReadIndex = appliedIndex;
			history.responded(id, memory.value);
			world.count('reads');
		}
	}

	#snapshotIfDue(): void {
		const { position, value, snapshotIndex } = this.#memory;
		if (!position || position.index < snapshotIndex + this.#group.entriesPerSnapshot) return;
		if (this.status?.isSendingSnapshot) return;
		this.#memory.snapshotIndex = position.index;
		// Like database files, the snapshots of one state differ between members.
		const bytes = Buffer.from(`${value} ${this.newId().repeat(this.#group.world.draw(80))}`);
		const snapshot = { position, sizeBytes: bytes.length, digest: digestOf(bytes) };
		this.#afterDisk(() => this.#keep(snapshot, bytes));
	}

	#keep(snapshot: Snapshot, bytes: Uint8Array): void {
		this.#snapshots.set(snapshot.digest, bytes);
		this.machine.step({ kind: 'snapshot', snapshot });
	}

	#restore({ position, digest }: Snapshot): void {
		const [value = ''] = String(this.#snapshots.get(digest)).split(' ');
		this.#group.world.remark(this.#name, `restores index ${position.index}`);
		this.#group.checker.restored(this.#name, { ...position, head: value });
		Object.assign(this.#memory, { value, position, snapshotIndex: position.index });
	}

	#load(request: PieceRequest): void {
		const { digest, offset, sizeBytes } = request;
		const bytes = (this.#snapshots.get(digest) as Uint8Array).subarray(offset, offset + sizeBytes);
		this.#afterDisk(() => this.machine.step({ kind: 'loaded', request, bytes }));
	}

	#store({ snapshot, offset, bytes }: Piece): void {
		const { world } = this.#group;
		const download = Buffer.concat(offset === 0 ? [bytes] : [this.#memory.download, bytes]);
		this.#memory.download = download;
		this.#afterDisk(() => {
			if (digestOf(download) === snapshot.digest) {
				world.count(offset === 0 ? 'snapshots sent whole' : 'snapshots sent in pieces');
				this.#keep(snapshot, download);
			} else if (download.length >= snapshot.sizeBytes) {
				world.fail('a snapshot arrives intact', `${this.#name} got other bytes`);
			}
			this.machine.step({ kind: 'stored' });
		});
	}

	#afterDisk(run: () => void): void {
		this.machine.after(this.#group.world.draw(this.#group.weather.syncMs), run);
	}
}
