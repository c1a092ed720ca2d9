import { hashOf } from '../kernel/chance.ts';
import { Latest } from '../kernel/collections.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import type { ConnectionEnd, Medium } from './connection-end.ts';
import { Link } from './link.ts';
import { Machine } from './machine.ts';
import type { MessageLog } from './message-log.ts';

export interface NetworkOptions {
	readonly kernel: Kernel;
	/**
	 * Returns the zone of a machine. Machines in the same zone are close to each other. By default,
	 * all are in one zone.
	 */
	readonly zoneOf?: ((machine: string) => string) | undefined;
	/** How many of the last messages to keep for sequence diagrams. Default: 0. */
	readonly messages?: number | undefined;
	/** Describes bytes for the trace, such as the frames in them. */
	readonly describeBytes?: ((bytes: Uint8Array) => string | undefined) | undefined;
}

const sameMachineMs = 0.05;
const sameZoneMs = 0.3;
const nearestZoneMs = 0.5;
const farthestZoneMs = 40;

/** The machines of a run, and the links between them. */
export class Topology implements Medium {
	readonly kernel: Kernel;
	readonly log: MessageLog;
	readonly describeBytes: ((bytes: Uint8Array) => string | undefined) | undefined;
	readonly #zoneOf: (machine: string) => string;
	readonly #machines = new Map<string, Machine>();
	readonly #links = new Map<string, Map<string, Link>>();
	readonly #ends = new Map<SimulatedProcess, Set<ConnectionEnd>>();
	#connections = 0;

	constructor({ kernel, zoneOf = () => 'zone', messages = 0, describeBytes }: NetworkOptions) {
		this.kernel = kernel;
		this.log = new Latest(messages);
		this.describeBytes = describeBytes;
		this.#zoneOf = zoneOf;
	}

	/** The number of connections so far, including those to databases. */
	get connections(): number {
		return this.#connections;
	}

	/** Returns the number for a new connection. */
	nextConnection(): number {
		return ++this.#connections;
	}

	/** Returns a machine that has been up before; `undefined` if the name is unknown. */
	machine(name: string): Machine | undefined {
		return this.#machines.get(name);
	}

	isUp(name: string): boolean {
		return this.#machines.get(name)?.up === true;
	}

	makeMachine(name: string): Machine {
		return this.#machines.getOrInsertComputed(name, () => new Machine(name));
	}

	link(from: string, to: string): Link {
		const links = this.#links.getOrInsertComputed(from, () => new Map());
		const make = () =>
			new Link(this.kernel, { from, to, baseDelayMs: this.#baseDelayMs(from, to) });
		return links.getOrInsertComputed(to, make);
	}

	*links(): Iterable<Link> {
		for (const links of this.#links.values()) yield* links.values();
	}

	/** Registers an open end of a process. */
	keep(end: ConnectionEnd): void {
		this.#ends.getOrInsertComputed(end.process, () => new Set()).add(end);
	}

	forget(end: ConnectionEnd): void {
		this.#ends.get(end.process)?.delete(end);
	}

	/** Returns a copy of the connection ends of one machine to another, in order of opening. */
	endsBetween(machine: string, other: string): ConnectionEnd[] {
		const found: ConnectionEnd[] = [];
		for (const [process, ends] of this.#ends) {
			if (process.machine !== machine) continue;
			for (const end of ends) if (end.link.to === other) found.push(end);
		}
		return found;
	}

	/** Removes and returns the open ends of a dead process. */
	takeEnds(process: SimulatedProcess): Iterable<ConnectionEnd> {
		const ends = this.#ends.get(process);
		this.#ends.delete(process);
		return ends ?? [];
	}

	#baseDelayMs(from: string, to: string): number {
		if (from === to) return sameMachineMs;
		const zones = [this.#zoneOf(from), this.#zoneOf(to)].sort();
		if (zones[0] === zones[1]) return sameZoneMs;
		const share = this.kernel.chance.draw(hashOf(`distance of zones ${zones.join(', ')}`), 0);
		// Most zones are near each other, like buildings of a town; few are as far apart as continents.
		return nearestZoneMs + (farthestZoneMs - nearestZoneMs) * share ** 3;
	}
}
