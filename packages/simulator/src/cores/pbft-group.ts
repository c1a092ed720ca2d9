import type {
	DeterministicMachine,
	Effects,
	PbftCall,
	PbftClientEffects,
	PbftEffects,
	PbftMessage,
	PbftParty,
	PbftProtocol,
	PbftRecord,
	PbftTuning,
} from '@flotilla/protocols';
import { CoreMachine } from './core-machine.ts';
import { Datagrams, type Endpoint } from './datagrams.ts';
import { type Liars, TWIN } from './liars.ts';
import { RegisterHistory } from './register-history.ts';
import type { Weather } from './weather.ts';
import { type CoreWorld, digestOf } from './world.ts';

export interface PbftSettings {
	readonly protocol: PbftProtocol;
	readonly members: readonly string[];
	readonly clients: readonly string[];
	readonly liars: Pick<Liars, 'names' | 'machineOf' | 'distort'>;
	readonly tuning: Partial<PbftTuning>;
	readonly weather: Weather;
}

type Machine<In, Out extends Effects<PbftMessage, PbftRecord>> = CoreMachine<
	PbftMessage,
	PbftRecord,
	In,
	Out
>;

/** The members and clients of one register under PBFT, and the invariants of the correct ones. */
export class PbftGroup {
	readonly network: Datagrams<PbftMessage>;
	readonly history: RegisterHistory;
	readonly replicas: Machine<never, PbftEffects>[] = [];
	/** The clients that are waiting for a response. */
	readonly calling: Set<string> = new Set();
	/** The highest view of a correct member. */
	view = 0;
	readonly #world: CoreWorld;
	readonly #settings: PbftSettings;
	readonly #endpoints = new Map<string, Endpoint<PbftMessage>>();
	readonly #clients = new Map<string, Machine<PbftCall, PbftClientEffects>>();
	readonly #digests = new Map<number, string>();
	/** For each operation that a client has called, its place among all executed ones; at first 0. */
	readonly #places = new Map<string, number>();
	/** The number of operations in the state of each correct member. */
	readonly #counts = new Map<string, number>();

	constructor(world: CoreWorld, settings: PbftSettings) {
		const { protocol, weather, members, clients } = settings;
		this.#world = world;
		this.#settings = settings;
		this.network = new Datagrams(world, { weather, codec: protocol.messages });
		this.history = new RegisterHistory(world);
		for (const name of clients) this.#addClient(name);
		for (const name of members) this.addReplica(name);
	}

	/** Whether every call has returned, and every correct member has executed it. */
	get isSettled(): boolean {
		const { size } = this.#places;
		return this.calling.size === 0 && this.#counts.values().every((count) => count === size);
	}

	/** Does nothing if the client still waits. */
	call(client: string, kind: 'read' | 'write'): void {
		if (this.calling.has(client)) return;
		const number = this.#places.size + 1;
		const value = `${client}${number}`;
		const operation = `${kind} ${value}`;
		this.calling.add(client);
		this.#places.set(operation, 0);
		this.history.called(value, kind === 'read' ? { kind } : { kind, value });
		this.#clients.get(client)?.notify({ kind: 'call', number, operation: Buffer.from(operation) });
	}

	addReplica(name: string): void {
		const { protocol, clients, liars } = this.#settings;
		const self = name.replace(TWIN, '');
		const isCorrect = !liars.names.includes(self);
		const replica: Machine<never, PbftEffects> = new CoreMachine(this.#world, {
			...this.#wiringOf(name),
			member: self,
			create: (records, nowMs) => {
				const machine = registerOf((count, operation) => {
					if (isCorrect) this.#checkState(name, { count, operation });
				});
				return protocol.create({ ...this.#partyOf(self), clients, machine, records, nowMs });
			},
			carryOut: (effects) => {
				if (isCorrect) this.#checkEffects(name, effects);
			},
		});
		this.replicas.push(replica);
		this.#endpoints.set(name, replica);
	}

	#addClient(name: string): void {
		const client: Machine<PbftCall, PbftClientEffects> = new CoreMachine(this.#world, {
			...this.#wiringOf(name),
			create: () => this.#settings.protocol.createClient(this.#partyOf(name)),
			carryOut: ({ replies }) => {
				for (const { number, result } of replies) {
					const text = String.fromCharCode(...result);
					this.calling.delete(name);
					this.history.responded(`${name}${number}`, text);
					this.#world.count('responses');
					this.#world.remark(name, `accepts "${text}"`);
				}
			},
		});
		this.#clients.set(name, client);
		this.#endpoints.set(name, client);
	}

	#wiringOf(from: string) {
		const { protocol, weather, liars } = this.#settings;
		const send = (to: string, said: PbftMessage): void => {
			const sender = this.#endpoints.get(from) as Endpoint<PbftMessage>;
			const receiver = this.#endpoints.get(liars.machineOf(from, to));
			const isLiar = liars.names.includes(sender.member);
			const message = isLiar ? liars.distort(said, { from, to }) : said;
			if (receiver && message) this.network.send(sender, receiver, message);
		};
		return { name: from, weather, codec: protocol.records, send };
	}

	/** A signature is a hash with the signer's name. Real ones would take most of a run's time. */
	#partyOf(self: string): PbftParty {
		const { members, tuning } = this.#settings;
		return {
			self,
			members,
			tuning,
			signing: {
				sign: (data) => Buffer.from(digestOf(self, data)),
				verify: (signer, data, signature) => Buffer.from(digestOf(signer, data)).equals(signature),
				digest: digestOf,
			},
		};
	}

	#checkState(
		name: string,
		{ count, operation }: { count: number; operation: string | undefined },
	): void {
		this.#counts.set(name, count);
		if (operation === undefined) return;
		const place = this.#places.get(operation);
		if (place === undefined) {
			this.#world.fail('only requests of clients run', `${name} ran '${operation}'`);
		} else if (place !== 0 && place !== count) {
			const message = `${name} ran '${operation}' as number ${count}, which was number ${place}`;
			this.#world.fail('a request runs once, in one place', message);
		}
		this.#places.set(operation, count);
	}

	#checkEffects(name: string, { view, executed, startsOver }: PbftEffects): void {
		if (view > this.view) this.#world.count('view changes');
		if (startsOver) this.#world.count('stable checkpoints');
		this.view = Math.max(this.view, view);
		for (const { sequence, digest } of executed) {
			if ((this.#digests.get(sequence) ?? digest) !== digest) {
				this.#world.fail(
					'correct members execute the same',
					`${name} differs at batch ${sequence}`,
				);
			}
			this.#digests.set(sequence, digest);
		}
	}
}

/** A register that counts its operations, and reports each change of that count. */
function registerOf(report: (count: number, operation?: string) => void): DeterministicMachine {
	let count = 0;
	let value = '';
	report(count);
	return {
		execute(bytes) {
			const operation = String.fromCharCode(...bytes);
			if (operation.startsWith('write ')) value = operation.slice('write '.length);
			report(++count, operation);
			return Buffer.from(value);
		},
		save: () => Buffer.from(`${count} ${value}`),
		load(state) {
			const words = String.fromCharCode(...state).split(' ');
			count = Number(words[0]);
			value = words[1] ?? '';
			report(count);
		},
	};
}
