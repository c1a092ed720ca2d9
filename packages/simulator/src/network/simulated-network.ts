import type { Address, Network } from 'flotilla/engine';
import { Latest } from '../kernel/collections.ts';
import type { Death, Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import type { Channel, ChannelListener } from './channel.ts';
import type { Link } from './link.ts';
import type { MessageRecord } from './message-log.ts';
import { ProcessNetwork } from './process-network.ts';
import { Topology } from './topology.ts';

export interface SimulatedNetworkOptions {
	readonly kernel: Kernel;
	/**
	 * Returns the zone of a machine. Machines in the same zone are close to each other. When absent,
	 * all are in one zone.
	 */
	readonly zoneOf?: ((machine: string) => string) | undefined;
	/** How many of the last messages to keep for sequence diagrams; 0, for none, when absent. */
	readonly messages?: number | undefined;
	/** Describes bytes for the trace, such as the frames in them. */
	readonly describeBytes?: ((bytes: Uint8Array) => string | undefined) | undefined;
}

/** How long a link may be blocked before its connections are given up, even idle ones. */
const silenceBorneMs = 40_000;

/**
 * All machines of a run and their connections. The address of a machine is its name.
 *
 * Connections behave like TCP (see `ConnectionEnd`). The delay depends on the zones of the
 * machines: 0.3 ms within one, 1 to 40 ms between two, 0.05 ms on the same machine.
 */
export class SimulatedNetwork {
	readonly #kernel: Kernel;
	readonly #medium: Topology;

	constructor({ kernel, zoneOf, messages = 0, describeBytes }: SimulatedNetworkOptions) {
		this.#kernel = kernel;
		this.#medium = new Topology({
			kernel,
			zoneOf: zoneOf ?? (() => 'zone'),
			log: new Latest(messages),
			describeBytes,
		});
	}

	/** The number of connections so far, including those to databases. */
	get connections(): number {
		return this.#medium.connections;
	}

	/** The last delivered messages, if they are kept. */
	get messages(): readonly MessageRecord[] {
		return this.#medium.log.items;
	}

	/** Returns the `Network` of a process, and registers its machine as up. */
	networkOf(process: SimulatedProcess): Network {
		this.machineUp(process.machine);
		return new ProcessNetwork(this.#medium, process);
	}

	/**
	 * Opens a channel. Rejects with `FLOTILLA_CONNECTION_FAILED`, like `Network.connect`. Never
	 * settles after the process has died.
	 */
	openChannel(
		process: SimulatedProcess,
		options: Address & { readonly timeoutMs?: number },
	): Promise<Channel> {
		return new ProcessNetwork(this.#medium, process).openChannel(options);
	}

	/**
	 * Listens for channels. Throws `FLOTILLA_ADDRESS_IN_USE`. Destroys channels that `accept` does
	 * not start.
	 */
	listenChannel(
		process: SimulatedProcess,
		port: number,
		accept: (channel: Channel) => void,
	): ChannelListener {
		this.machineUp(process.machine);
		return new ProcessNetwork(this.#medium, process).listenChannel(port, accept);
	}

	// For faults.

	/** Blocks messages from one machine to another. Calls nest: unblock as often. */
	block(from: string, to: string): void {
		const link = this.#medium.link(from, to);
		const wasBlocked = link.blocked;
		link.block();
		if (!wasBlocked) this.#breakAfterSilence(link);
	}

	/** Sets the least delay between two machines, in both directions. */
	setDistance(machine: string, other: string, delayMs: number): void {
		this.#medium.link(machine, other).baseDelayMs = delayMs;
		this.#medium.link(other, machine).baseDelayMs = delayMs;
	}

	unblock(from: string, to: string): void {
		this.#medium.link(from, to).unblock();
	}

	/** Breaks all connections between two machines. Each end notices it after a delay of its own. */
	reset(machineA: string, machineB: string): void {
		for (const end of this.#medium.endsBetween(machineA, machineB)) end.break();
	}

	/** Removes all blocks. */
	heal(): void {
		for (const link of this.#medium.links()) link.heal();
	}

	/** Closes everything that a process had open. Call it once `process.alive` is false. */
	processDied(process: SimulatedProcess, how: Death): void {
		this.releaseAddresses(process);
		for (const end of this.#medium.takeEnds(process)) end.died({ told: how === 'crash' });
	}

	/** Releases the addresses of a process for its successor, but keeps its connections. */
	releaseAddresses(process: SimulatedProcess): void {
		this.#medium.machine(process.machine)?.release(process);
	}

	/** Whether a machine with this name exists or has existed. */
	knows(name: string): boolean {
		return this.#medium.machine(name) !== undefined;
	}

	machineUp(name: string): void {
		this.#medium.makeMachine(name).up = true;
	}

	/** Makes the machine unreachable. It does not even refuse connections. */
	machineDown(name: string): void {
		this.#medium.makeMachine(name).up = false;
	}

	/**
	 * Breaks connections after a long silence. One blocked direction is enough, because either
	 * requests or responses are lost.
	 */
	#breakAfterSilence(link: Link): void {
		const sinceMs = this.#kernel.nowMs;
		const { from, to } = link;
		this.#kernel.after(silenceBorneMs, undefined, 'keep-alive', link.scope.hash, () => {
			if (!link.blockedAt(sinceMs)) return;
			for (const end of this.#medium.endsBetween(from, to)) end.giveUp();
			for (const end of this.#medium.endsBetween(to, from)) end.giveUp();
		});
	}
}
