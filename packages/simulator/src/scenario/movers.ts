import { errorTable, isFlotillaError, type Service } from 'flotilla';
import type { Database, RandomSource } from 'flotilla/engine';
import type { MoveParts, MoveProgress } from 'flotilla/internal/shards';
import { messageOf } from '../kernel/assertions.ts';
import { clockOf } from '../kernel/clock.ts';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { MachineProcess } from '../kernel/process.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import type { RunningApp } from '../machine/machine.ts';

/** The code of `flotilla shards`, and its connections, in one process. */
export interface MoverTool {
	readonly commands: Pick<typeof import('flotilla/internal/shards'), 'moveTenant' | 'abortMove'>;
	open(service: Service, shard: number): Promise<Database>;
}

export interface MoversParts {
	readonly kernel: Kernel;
	readonly machines: FleetOfMachines;
	readonly services: readonly Service[];
	readonly shards: readonly number[];
	readonly load: (process: MachineProcess) => Promise<MoverTool>;
	/** The shard of each tenant in the map of a service. */
	readonly placements: (service: string) => ReadonlyMap<string, number>;
	/** Called when an order begins or ends. */
	readonly onChange: () => void;
	/** Takes the rejection of a move that is a fault, if no retry would change it. */
	readonly onLastingRejection: (error: unknown) => void;
	/** Takes an error that no fault explains. */
	readonly onError: (error: unknown) => void;
}

/** The wish of an operator. It outlives the process of the command. */
interface Order {
	readonly tenant: string;
	readonly to: number;
	/** The services that it has yet to move. */
	readonly services: Service[];
	/** Present if the scenario waits for it. Any other order is given up after a rejection. */
	readonly done?: PromiseWithResolvers<void>;
	/** Whether the next command is `flotilla shards abort`. */
	aborts: boolean;
}

const MACHINES = ['mover-1', 'mover-2'] as const;
type MoverName = (typeof MACHINES)[number];
const [FIRST, RIVAL] = MACHINES;

/** The average interval of `shard.move` at its full weight. */
const MOVE_EVERY_MS = 1_000;
/** For each of the ten or so reports of a move. */
const CRASH_PROBABILITY = 0.2;
const RIVAL_PROBABILITY = 0.2;
/** A fault falls anywhere in the step that follows a report. */
const STEP_MS = 30;
const OUTAGE_MAX_MS = 4_000;
const RETRY_EVERY_MS = 250;

/** Two operators who run the real `flotilla shards move`, each on a machine. They repeat a command until it has an outcome. */
export class Movers {
	/** The last error after which a command was repeated. */
	lastError: string | undefined;
	readonly #parts: MoversParts;
	readonly #orders: Readonly<Record<MoverName, Order[]>> = { [FIRST]: [], [RIVAL]: [] };
	readonly #wake = new Map<MoverName, () => void>();
	#reports = 0;

	/** Adds the machines. */
	constructor(parts: MoversParts) {
		this.#parts = parts;
		for (const name of MACHINES) {
			const start = (process: MachineProcess) => this.#start(name, process);
			parts.machines.add({ name, role: 'tool', clock: { offsetMs: 0, drift: 0 }, start });
		}
	}

	get isIdle(): boolean {
		return MACHINES.every((name) => this.#orders[name].length === 0);
	}

	/** Resolves when all services have had the tenant on that shard. */
	move(tenant: string, to: number): Promise<void> {
		const done = Promise.withResolvers<void>();
		this.#add(FIRST, { tenant, to, services: [...this.#parts.services], aborts: false, done });
		return done.promise;
	}

	/** Plans the fault `shard.move`. Each depends only on the seed and its own number, like those of `Nemesis`. */
	planMoves(count = 0): void {
		const { kernel, services, placements } = this.#parts;
		const weight = kernel.faults.weight('shard.move');
		if (weight === 0) return;
		const id = `shard.move/nemesis#${count}`;
		const random = kernel.chance.stream(id);
		const waitMs = (MOVE_EVERY_MS * (0.25 + 1.5 * random.next())) / weight;
		kernel.after(waitMs, undefined, 'nemesis', id, () => {
			this.planMoves(count + 1);
			if (!kernel.faults.allows(id) || !this.isIdle) return;
			const placed = services.flatMap(({ contract }) => [...placements(contract.name)]);
			const [tenant, from] = pick(placed, random) ?? [];
			if (tenant === undefined) return;
			const to = this.#otherShard(from, random);
			kernel.faults.record(id, 'shard.move', `the tenant '${tenant}' moves to shard ${to}`);
			this.#add(FIRST, { tenant, to, services: [...services], aborts: false });
		});
	}

	#otherShard(shard: number | undefined, random: RandomSource): number {
		const others = this.#parts.shards.filter((one) => one !== shard);
		return pick(others, random) as number;
	}

	#add(name: MoverName, order: Order): void {
		this.#orders[name].push(order);
		this.#parts.onChange();
		this.#wake.get(name)?.();
	}

	async #start(name: MoverName, process: MachineProcess): Promise<RunningApp> {
		const tool = await this.#parts.load(process);
		this.#work(name, process, tool).catch(this.#parts.onError);
		return { ready: async () => {}, close: async () => {} };
	}

	async #work(name: MoverName, process: MachineProcess, tool: MoverTool): Promise<never> {
		const { kernel } = this.#parts;
		const orders = this.#orders[name];
		for (;;) {
			const [order] = orders;
			const { promise, resolve } = Promise.withResolvers<void>();
			const resumeIn = (ms: number) => void kernel.after(ms, process, 'mover', name, resolve);
			if (order === undefined) this.#wake.set(name, () => resumeIn(0));
			else if (await this.#attempt(order, process, tool)) {
				orders.shift();
				this.#parts.onChange();
				continue;
			} else resumeIn(RETRY_EVERY_MS);
			await promise;
			this.#wake.delete(name);
		}
	}

	/** Runs one command. Returns whether the order has ended. */
	async #attempt(order: Order, process: MachineProcess, tool: MoverTool): Promise<boolean> {
		const { services, done } = order;
		try {
			while (services[0] !== undefined) {
				await this.#command(order, services[0], process, tool);
				if (!order.aborts) services.shift();
				else if (done === undefined) return true;
				order.aborts = false;
			}
			done?.resolve();
			return true;
		} catch (error) {
			this.lastError = messageOf(error);
			if (isTransient(error)) return false;
			if (!isFlotillaError(error, 'FLOTILLA_MOVE_REJECTED')) throw error;
			const mayPass = error.details.isTemporary === true || isTransient(error.cause);
			if (mayPass) return done === undefined;
			(done?.reject ?? this.#parts.onLastingRejection)(error);
			return true;
		}
	}

	async #command(order: Order, service: Service, process: MachineProcess, tool: MoverTool) {
		const databases = new Map<number, Promise<Database>>();
		const parts: MoveParts = {
			service,
			databaseOf: (shard) => databases.getOrInsertComputed(shard, () => tool.open(service, shard)),
			host: { clock: clockOf(this.#parts.kernel, process), random: process.random },
			onProgress: (progress) => this.#reported(order, process, progress),
		};
		try {
			if (order.aborts) await tool.commands.abortMove(parts);
			else await tool.commands.moveTenant(parts, order.tenant, order.to);
		} finally {
			for (const opening of databases.values()) opening.then((one) => one.close()).catch(() => {});
		}
	}

	#reported(order: Order, process: MachineProcess, { step }: MoveProgress): void {
		const { kernel, machines } = this.#parts;
		const { machine } = process;
		const what = `the step '${step}' for '${order.tenant}' of ${order.services[0]?.contract.name}`;
		kernel.note(machine, 'move', what, () => what);
		const count = this.#reports++;
		const random = kernel.chance.stream(`report ${count} of movers`);
		const [inMs, forMs] = [STEP_MS * random.next(), OUTAGE_MAX_MS * random.next() * random.next()];
		const aborts = random.next() < 0.5;
		const strike = (
			fault: 'shard.mover-crash' | 'shard.rival-mover',
			text: string,
			run: () => void,
		) => {
			const probability = fault === 'shard.mover-crash' ? CRASH_PROBABILITY : RIVAL_PROBABILITY;
			if (kernel.faults.strikes(fault, faultScope('movers'), count, probability, () => text))
				kernel.after(inMs, undefined, 'nemesis', fault, () => process.alive && run());
		};
		strike(
			'shard.mover-crash',
			`${machine} ends in ${what}, and ${aborts ? 'aborts' : 'repeats'} the move`,
			() => {
				order.aborts = aborts;
				machines.crash(machine, 'crash');
				kernel.after(forMs, undefined, 'nemesis', machine, () => machines.restart(machine));
			},
		);
		const [service] = order.services;
		if (machine !== FIRST || service === undefined || this.#orders[RIVAL].length > 0) return;
		const text = `${machine} stalls in ${what}, while ${RIVAL} ${aborts ? 'aborts' : 'finishes'} the move and begins another`;
		strike('shard.rival-mover', text, () => {
			const { tenant, to } = order;
			machines.pause(machine, forMs);
			this.#add(RIVAL, { tenant, to, services: [service], aborts });
			const next = aborts ? to : this.#otherShard(to, random);
			this.#add(RIVAL, { tenant, to: next, services: [service], aborts: false });
		});
	}
}

function isTransient(error: unknown): boolean {
	if (!isFlotillaError(error)) return false;
	const { code } = error;
	return errorTable[code].status >= 502 || code === 'FLOTILLA_COMMIT_UNKNOWN';
}

function pick<T>(items: readonly T[], random: RandomSource): T | undefined {
	return items[Math.floor(random.next() * items.length)];
}
