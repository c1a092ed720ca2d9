import type { FaultName, RandomSource } from 'flotilla/engine';
import type { Kernel } from '../kernel/kernel.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';

/** A lasting fault: its frequency, its effect and its end. */
interface Window {
	/** The average interval at full weight. */
	readonly everyMs: number;
	readonly durationMs: readonly [least: number, most: number];
	/**
	 * Begins the fault. Returns its description and a function that ends it; `undefined` if it is
	 * impossible now.
	 */
	begin(
		fleet: FleetOfMachines,
		random: RandomSource,
		durationMs: number,
		kernel: Kernel,
	): Strike | undefined;
}

interface Strike {
	readonly text: string;
	readonly end?: () => void;
}

/**
 * Plans the lasting faults: partitions, crashes, pauses. Each depends only on the seed and its own
 * number, so it can be removed without changing the others.
 */
export class Nemesis {
	readonly #kernel: Kernel;
	readonly #fleet: FleetOfMachines;
	readonly #open = new Set<() => void>();
	#stopped = false;

	constructor(kernel: Kernel, fleet: FleetOfMachines) {
		this.#kernel = kernel;
		this.#fleet = fleet;
	}

	start(): void {
		for (const fault of Object.keys(windows) as (keyof typeof windows)[]) {
			if (this.#kernel.faults.weight(fault) > 0) this.#schedule(fault, 0);
		}
	}

	/** Ends all faults, and prevents further ones. */
	heal(): void {
		this.#stopped = true;
		for (const end of [...this.#open]) end();
	}

	#schedule(fault: keyof typeof windows, count: number): void {
		const id = `${fault}/nemesis#${count}`;
		const random = this.#kernel.chance.stream(id);
		const { everyMs, durationMs, begin } = windows[fault] as Window;
		const waitMs = (everyMs * (0.25 + 1.5 * random.next())) / this.#kernel.faults.weight(fault);
		this.#kernel.after(waitMs, undefined, 'nemesis', id, () => {
			if (this.#stopped) return;
			this.#schedule(fault, count + 1);
			if (!this.#kernel.faults.allows(id)) return;
			// Short and long durations find different bugs, so both are frequent.
			const share = random.next() * random.next();
			const forMs = durationMs[0] + (durationMs[1] - durationMs[0]) * share;
			const strike = begin(this.#fleet, random, forMs, this.#kernel);
			if (strike === undefined) return;
			this.#kernel.faults.record(id, fault, `${strike.text} (for ${Math.round(forMs)} ms)`);
			if (strike.end !== undefined) this.#endLater(id, forMs, strike.end);
		});
	}

	#endLater(id: string, forMs: number, end: () => void): void {
		const finish = (): void => {
			if (this.#open.delete(finish)) end();
		};
		this.#open.add(finish);
		this.#kernel.after(forMs, undefined, 'nemesis', `${id} ends`, finish);
	}
}

const windows = {
	'network.partition': {
		everyMs: 8_000,
		durationMs: [100, 15_000],
		begin: (fleet, random) => {
			const [left, right] = halves(fleet.machines, random);
			return cut(fleet, [...pairs(left, right), ...pairs(right, left)], groups(left, right));
		},
	},
	'network.one-way-partition': {
		everyMs: 8_000,
		durationMs: [100, 15_000],
		begin: (fleet, random) => {
			const [left, right] = halves(fleet.machines, random);
			return cut(fleet, pairs(left, right), `${left.join(', ')} cannot send to the others`);
		},
	},
	'network.bridge': {
		everyMs: 10_000,
		durationMs: [100, 15_000],
		begin: (fleet, random) => {
			const bridge = pick(fleet.machines, random);
			const others = fleet.machines.filter((machine) => machine !== bridge);
			const [left, right] = halves(others, random);
			const text = `${groups(left, right)}, but ${bridge} reaches both`;
			return cut(fleet, [...pairs(left, right), ...pairs(right, left)], text);
		},
	},
	'network.flapping': {
		everyMs: 8_000,
		durationMs: [500, 10_000],
		begin: (fleet, random, durationMs, kernel) => {
			const from = pick(fleet.machines, random);
			const to = pick(fleet.machines, random);
			if (from === undefined || to === undefined || from === to) return undefined;
			return flap(fleet, kernel, { from, to, everyMs: 50 + 450 * random.next(), durationMs });
		},
	},
	'process.crash': {
		everyMs: 5_000,
		durationMs: [50, 8_000],
		begin: (fleet, random) => end(fleet, random, 'crash'),
	},
	'process.power-loss': {
		everyMs: 8_000,
		durationMs: [50, 8_000],
		begin: (fleet, random) => end(fleet, random, 'power-loss'),
	},
	'process.stop': {
		everyMs: 6_000,
		durationMs: [0, 0],
		begin: (fleet, random) => {
			const machine = pick(fleet.instances, random);
			if (machine === undefined || !fleet.running(machine)) return undefined;
			fleet.stop(machine);
			return { text: `${machine} is asked to stop, and starts again` };
		},
	},
	'process.twin': {
		everyMs: 10_000,
		durationMs: [200, 10_000],
		begin: (fleet, random) => {
			const machine = pick(fleet.instances, random);
			if (machine === undefined || !fleet.running(machine)) return undefined;
			fleet.startTwin(machine);
			const text = `${machine} is started again while the old process keeps running`;
			return { text, end: () => fleet.endTwin(machine) };
		},
	},
	'process.pause': {
		everyMs: 6_000,
		durationMs: [50, 45_000],
		begin: (fleet, random, durationMs) => {
			const machine = pick([...fleet.instances, ...fleet.databases], random);
			if (machine === undefined || !fleet.running(machine)) return undefined;
			fleet.pause(machine, durationMs);
			return { text: `${machine} stalls`, end: () => fleet.pause(machine, 0) };
		},
	},
	'process.slow': {
		everyMs: 8_000,
		durationMs: [500, 15_000],
		begin: (fleet, random, durationMs, kernel) => {
			const machine = pick([...fleet.instances, ...fleet.databases], random);
			if (machine === undefined) return undefined;
			const standsMs = 5 + 95 * random.next();
			const untilMs = kernel.nowMs + durationMs;
			let slow = true;
			const slowDown = (): void => {
				if (!slow || kernel.nowMs >= untilMs) return;
				if (fleet.running(machine)) fleet.pause(machine, standsMs);
				kernel.after(standsMs * 1.5, undefined, 'nemesis', machine, slowDown);
			};
			slowDown();
			const text = `${machine} is slow: it stalls for ${Math.round(standsMs)} ms again and again`;
			return {
				text,
				end: () => {
					slow = false;
				},
			};
		},
	},
	'clock.jump': {
		everyMs: 6_000,
		durationMs: [0, 0],
		begin: (fleet, random) => {
			const machine = pick(fleet.machines, random);
			if (machine === undefined) return undefined;
			const sizeMs = pick([500, 5_000, 60_000, 3_600_000], random) ?? 0;
			const byMs = random.next() < 0.5 ? sizeMs : -sizeMs;
			fleet.jumpClock(machine, byMs);
			return { text: `the wall clock of ${machine} jumps by ${byMs} ms` };
		},
	},
	'database.crash': {
		everyMs: 10_000,
		durationMs: [50, 5_000],
		begin: (fleet, random) => {
			const machine = pick(fleet.databases, random);
			if (machine === undefined || !fleet.running(machine)) return undefined;
			fleet.crash(machine, 'power-loss');
			const text = `the database machine ${machine} stops`;
			return { text, end: () => fleet.restart(machine) };
		},
	},
	'database.rewind': {
		everyMs: 2_000,
		durationMs: [50, 5_000],
		begin: (fleet, random) => {
			const machine = pick(fleet.databases, random);
			const end = machine === undefined ? undefined : fleet.copy(machine);
			return end && { text: `the standby of ${machine} falls behind, and then takes over`, end };
		},
	},
} satisfies Partial<Record<FaultName, Window>>;

function end(
	fleet: FleetOfMachines,
	random: RandomSource,
	how: 'crash' | 'power-loss',
): Strike | undefined {
	const machine = pick(fleet.instances, random);
	if (machine === undefined || !fleet.running(machine)) return undefined;
	fleet.crash(machine, how);
	const text = how === 'crash' ? `the process on ${machine} ends` : `${machine} loses its power`;
	return { text, end: () => fleet.restart(machine) };
}

interface Flapping {
	readonly from: string;
	readonly to: string;
	readonly everyMs: number;
	readonly durationMs: number;
}

function flap(fleet: FleetOfMachines, kernel: Kernel, flapping: Flapping): Strike {
	const { from, to, everyMs, durationMs } = flapping;
	const untilMs = kernel.nowMs + durationMs;
	let down = false;
	let over = false;
	const turn = (): void => {
		if (over) return;
		down = !down;
		if (down) fleet.network.block(from, to);
		else fleet.network.unblock(from, to);
		if (kernel.nowMs < untilMs) kernel.after(everyMs, undefined, 'nemesis', `${from}>${to}`, turn);
	};
	turn();
	return {
		text: `the link from ${from} to ${to} goes down and up every ${Math.round(everyMs)} ms`,
		end: () => {
			over = true;
			if (down) fleet.network.unblock(from, to);
		},
	};
}

export type Link = readonly [from: string, to: string];

function cut(fleet: FleetOfMachines, links: readonly Link[], text: string): Strike | undefined {
	return links.length === 0 ? undefined : { text, end: block(fleet, links) };
}

/** Blocks links. Returns a function that unblocks them, the first time that it is called. */
export function block({ network }: FleetOfMachines, links: readonly Link[]): () => void {
	const blocked = [...links];
	for (const [from, to] of blocked) network.block(from, to);
	return () => {
		for (const [from, to] of blocked.splice(0)) network.unblock(from, to);
	};
}

function groups(left: readonly string[], right: readonly string[]): string {
	return `${left.join(', ')} and ${right.join(', ')} cannot reach each other`;
}

export function pairs(from: readonly string[], to: readonly string[]): readonly Link[] {
	return from.flatMap((one) => to.map((other): Link => [one, other]));
}

/** Splits the machines in two parts: sometimes one against the rest, sometimes about half. */
function halves(
	machines: readonly string[],
	random: RandomSource,
): readonly [readonly string[], readonly string[]] {
	if (random.next() < 0.4) {
		const alone = pick(machines, random);
		return [
			machines.filter((machine) => machine === alone),
			machines.filter((machine) => machine !== alone),
		];
	}
	const left = new Set(machines.filter(() => random.next() < 0.5));
	return [
		machines.filter((machine) => left.has(machine)),
		machines.filter((machine) => !left.has(machine)),
	];
}

function pick<T>(items: readonly T[], random: RandomSource): T | undefined {
	return items[Math.floor(random.next() * items.length)];
}
