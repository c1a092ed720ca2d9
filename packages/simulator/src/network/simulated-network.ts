import type { Address, Network } from 'flotilla/engine';
import type { Death, SimulatedProcess } from '../kernel/kernel.ts';
import type { Channel, ChannelListener } from './channel.ts';
import type { Link } from './link.ts';
import type { MessageRecord } from './message-log.ts';
import { ProcessNetwork } from './process-network.ts';
import { Topology } from './topology.ts';

/** How long a link may be blocked before its connections are given up, even idle ones. */
const silenceBorneMs = 40_000;

/**
 * All machines of a run and their connections. The address of a machine is its name.
 *
 * Connections behave like TCP (see `ConnectionEnd`). The delay depends on the zones of the
 * machines: 0.3 ms within one, 1 to 40 ms between two, 0.05 ms on the same machine.
 */
export class SimulatedNetwork extends Topology {
	/** The last delivered messages, if they are kept. */
	get messages(): readonly MessageRecord[] {
		return this.log.items;
	}

	/** Returns the `Network` of a process, and registers its machine as up. */
	networkOf(process: SimulatedProcess): Network {
		this.machineUp(process.machine);
		return new ProcessNetwork(this, process);
	}

	/**
	 * Opens a channel. Rejects with `FLOTILLA_CONNECTION_FAILED`, like `Network.connect`. Never
	 * settles after the process has died.
	 */
	openChannel(
		process: SimulatedProcess,
		options: Address & { readonly timeoutMs?: number },
	): Promise<Channel> {
		return new ProcessNetwork(this, process).openChannel(options);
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
		return new ProcessNetwork(this, process).listenChannel(port, accept);
	}

	// For faults.

	/** Blocks messages from one machine to another. Calls nest: unblock as often. */
	block(from: string, to: string): void {
		const link = this.link(from, to);
		const wasBlocked = link.blocked;
		link.block();
		if (!wasBlocked) this.#breakAfterSilence(link);
	}

	/** Sets the least delay between two machines, in both directions. */
	setDistance(machine: string, other: string, delayMs: number): void {
		this.link(machine, other).baseDelayMs = delayMs;
		this.link(other, machine).baseDelayMs = delayMs;
	}

	unblock(from: string, to: string): void {
		this.link(from, to).unblock();
	}

	/** Breaks all connections between two machines. Each end notices it after its own delay. */
	reset(machineA: string, machineB: string): void {
		for (const end of this.endsBetween(machineA, machineB)) end.break();
	}

	/** Removes all blocks. */
	heal(): void {
		for (const link of this.links()) link.heal();
	}

	/** Closes everything that a process had open. Call it once `process.alive` is false. */
	processDied(process: SimulatedProcess, how: Death): void {
		this.releaseAddresses(process);
		for (const end of this.takeEnds(process)) end.died({ notifiesPeer: how === 'crash' });
	}

	/** Releases the addresses of a process for its successor, but keeps its connections. */
	releaseAddresses(process: SimulatedProcess): void {
		this.machine(process.machine)?.release(process);
	}

	/** Whether a machine with this name exists or has existed. */
	knows(name: string): boolean {
		return this.machine(name) !== undefined;
	}

	machineUp(name: string): void {
		this.makeMachine(name).up = true;
	}

	/** Makes the machine unreachable. It does not even reject connections. */
	machineDown(name: string): void {
		this.makeMachine(name).up = false;
	}

	/**
	 * Breaks connections after a long silence. One blocked direction is enough, because either
	 * requests or responses are lost.
	 */
	#breakAfterSilence(link: Link): void {
		const sinceMs = this.kernel.nowMs;
		const { from, to } = link;
		this.kernel.after(silenceBorneMs, undefined, 'keep-alive', link.scope.hash, () => {
			if (!link.blockedAt(sinceMs)) return;
			for (const end of this.endsBetween(from, to)) end.giveUp();
			for (const end of this.endsBetween(to, from)) end.giveUp();
		});
	}
}
