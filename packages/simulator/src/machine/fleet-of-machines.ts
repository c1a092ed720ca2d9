import { type Death, type Kernel, runAs, type SimulatedProcess } from '../kernel/kernel.ts';
import { MachineProcess } from '../kernel/process.ts';
import { describeError } from '../modules/import-failure.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import type { Machine } from './machine.ts';

/** A machine with a database, which does not run the platform. */
export interface DatabaseServer {
	readonly name: string;
	crash(): void;
	restart(): void;
	/** Returns a function that takes it back to its present state; `undefined` if its engine cannot. */
	copy(): (() => void) | undefined;
	/** Its process, which can be paused; `undefined` while it is down. */
	readonly process: MachineProcess | undefined;
}

export interface FleetOfMachinesOptions {
	readonly kernel: Kernel;
	readonly network: SimulatedNetwork;
	/** Called first when a process has died, or when a machine without a process has lost power. */
	readonly died: (machine: string, process: MachineProcess | undefined, how: Death) => void;
	/** Called when a successor takes over the disk of a process that continues to run. */
	readonly diskTaken: (process: MachineProcess) => void;
}

/** How long a process takes to start, and how long an orchestrator waits after a failed start. */
const START_MS = 20;
const START_AGAIN_MS = 1_000;
/** How long a process may take to stop before it is killed. */
const STOP_WITHIN_MS = 30_000;

/** All machines of a run. Starts, ends and restarts their processes. */
export class FleetOfMachines {
	readonly #options: FleetOfMachinesOptions;
	readonly #machines = new Map<string, Machine>();
	readonly #servers = new Map<string, DatabaseServer>();

	constructor(options: FleetOfMachinesOptions) {
		this.#options = options;
	}

	get network(): SimulatedNetwork {
		return this.#options.network;
	}

	/** The names of the machines that run services. */
	get instances(): readonly string[] {
		return [...this.#machines.values()]
			.filter(({ role }) => role === 'instance')
			.map(({ name }) => name);
	}

	get databases(): readonly string[] {
		return [...this.#servers.keys()];
	}

	get machines(): readonly string[] {
		return [...this.#machines.keys(), ...this.#servers.keys()];
	}

	/** Adds a machine, and starts its process. */
	add(options: Pick<Machine, 'name' | 'role' | 'clock' | 'start'>): void {
		const machine: Machine = {
			...options,
			process: undefined,
			app: undefined,
			ready: false,
			startError: undefined,
			twin: undefined,
			incarnations: 0,
		};
		this.#machines.set(machine.name, machine);
		this.#start(machine);
	}

	addServer(server: DatabaseServer): void {
		this.#servers.set(server.name, server);
	}

	/** Whether every process has started and is known to all others that need it. */
	get ready(): boolean {
		return [...this.#machines.values()].every(({ ready }) => ready);
	}

	get notReady(): readonly Machine[] {
		return [...this.#machines.values()].filter(({ ready }) => !ready);
	}

	machine(name: string): Machine {
		const machine = this.#machines.get(name);
		if (machine !== undefined) return machine;
		throw new TypeError(`There is no machine '${name}'. There are: ${this.machines.join(', ')}.`);
	}

	/** @throws {TypeError} There is neither a machine nor a double with this name. */
	check(name: string): void {
		if (!this.#options.network.knows(name)) this.machine(name);
	}

	/** @throws {TypeError} Like `check`. */
	kindOf(name: string): 'app' | 'database server' | 'double' {
		this.check(name);
		if (this.#servers.has(name)) return 'database server';
		return this.#machines.has(name) ? 'app' : 'double';
	}

	running(name: string): boolean {
		return this.#processOf(name) !== undefined;
	}

	crash(name: string, how: Death): void {
		const server = this.#servers.get(name);
		if (server !== undefined) server.crash();
		else this.#end(this.machine(name), how);
	}

	restart(name: string): void {
		const server = this.#servers.get(name);
		if (server !== undefined) server.restart();
		else if (this.machine(name).process === undefined) this.#start(this.machine(name));
	}

	/** See `DatabaseServer.copy`. Any other machine has no copy. */
	copy(name: string): (() => void) | undefined {
		return this.#servers.get(name)?.copy();
	}

	/** Starts the successor of a process that continues to run. `endTwin` ends the old one. */
	startTwin(name: string): void {
		const machine = this.machine(name);
		if (machine.process === undefined || machine.twin !== undefined) return;
		machine.twin = machine.process;
		this.#options.diskTaken(machine.process);
		this.#options.network.releaseAddresses(machine.process);
		this.#start(machine);
	}

	endTwin(name: string): void {
		const machine = this.machine(name);
		const { twin } = machine;
		if (twin === undefined) return;
		machine.twin = undefined;
		this.#kill(machine, twin, 'crash');
	}

	/** Asks a process to end, as SIGTERM does, and then starts its successor. */
	stop(name: string): void {
		const machine = this.machine(name);
		const { process, app } = machine;
		if (process === undefined || app === undefined) return;
		machine.app = undefined;
		machine.ready = false;
		const startNext = (): void => this.#startAgain(machine, process);
		this.#options.kernel.after(STOP_WITHIN_MS, undefined, 'kill', name, startNext);
		runAs(process, () => app.close()).then(startNext, startNext);
	}

	/** Ends a process or causes a power loss of its machine. A successor starts soon. */
	fail(process: SimulatedProcess, how: Death): void {
		const machine = this.machine(process.machine);
		if (machine.twin === process) this.endTwin(machine.name);
		if (machine.process !== process) return;
		this.#end(machine, how);
		this.#options.kernel.after(START_AGAIN_MS, undefined, 'start again', machine.name, () =>
			this.restart(machine.name),
		);
	}

	pause(name: string, forMs: number): void {
		const process = this.#processOf(name);
		if (forMs === 0) process?.resume();
		else process?.pause(this.#options.kernel.nowMs + forMs);
	}

	jumpClock(name: string, byMs: number): void {
		const machine = this.#machines.get(name);
		if (machine !== undefined) machine.clock.offsetMs += byMs;
	}

	/** Starts all machines that are down, and ends partitions, twins and pauses. */
	heal(): void {
		this.#options.network.heal();
		for (const machine of this.#machines.values()) {
			this.endTwin(machine.name);
			machine.process?.resume();
			if (machine.process === undefined) this.#start(machine);
		}
		for (const server of this.#servers.values()) {
			if (server.process === undefined) server.restart();
			else server.process.resume();
		}
	}

	#processOf(name: string): MachineProcess | undefined {
		return (this.#servers.get(name) ?? this.#machines.get(name))?.process;
	}

	#start(machine: Machine): void {
		const { kernel, network } = this.#options;
		const incarnation = ++machine.incarnations;
		const process = new MachineProcess(kernel, machine.name, incarnation, machine.clock);
		machine.process = process;
		machine.app = undefined;
		machine.ready = false;
		network.machineUp(machine.name);
		kernel.after(
			START_MS,
			process,
			'start',
			incarnation,
			() => void this.#run(machine, process),
			() => `process ${incarnation} of ${machine.name} starts`,
		);
	}

	/** Runs the workload as code of the process, so it ends with the process. */
	async #run(machine: Machine, process: MachineProcess): Promise<void> {
		try {
			const app = await machine.start(process);
			machine.app = app;
			await app.ready();
			if (machine.process === process && machine.app === app) machine.ready = true;
			machine.startError = undefined;
		} catch (error) {
			machine.startError = describeError(error);
			this.#options.kernel.note(machine.name, 'start failed', String(error), () => String(error));
			this.#options.kernel.after(START_AGAIN_MS, process, 'start again', '', () =>
				this.#startAgain(machine, process),
			);
		}
	}

	#startAgain(machine: Machine, process: MachineProcess): void {
		if (machine.process !== process) return;
		this.#end(machine, 'crash');
		this.#start(machine);
	}

	#end(machine: Machine, how: Death): void {
		if (how === 'power-loss') this.endTwin(machine.name);
		const { process } = machine;
		if (process === undefined && how === 'crash') return;
		machine.process = undefined;
		machine.app = undefined;
		machine.ready = false;
		if (process === undefined) this.#options.died(machine.name, undefined, how);
		else this.#kill(machine, process, how);
		if (how === 'power-loss') this.#options.network.machineDown(machine.name);
	}

	#kill(machine: Machine, process: MachineProcess, how: Death): void {
		process.die();
		this.#options.network.processDied(process, how);
		this.#options.died(machine.name, process, how);
	}
}
