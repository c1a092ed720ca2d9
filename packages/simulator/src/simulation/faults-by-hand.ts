import type { Kernel } from '../kernel/kernel.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import { block, type Link, pairs } from '../scenario/nemesis.ts';
import type { FaultsByHand } from '../scenario/scenario.ts';

/** Implements `FaultsByHand`. Each fault appears in the trace. */
export function faultsByHand(
	kernel: Kernel,
	machines: FleetOfMachines,
	{ struck, heal }: { readonly struck: () => void; readonly heal: () => void },
): FaultsByHand {
	const { network } = machines;
	const note = (names: readonly string[], text: string): void => {
		for (const name of names) machines.check(name);
		kernel.note('world', 'fault by hand', text, () => text);
		struck();
	};
	const cut = (links: readonly Link[], text: string): { rejoin(): void } => {
		note(links.flat(), text);
		return { rejoin: block(machines, links) };
	};
	return {
		crash: (machine) => {
			note([machine], `the process on ${machine} ends`);
			machines.crash(machine, 'crash');
		},
		powerLoss: (machine) => {
			note([machine], `${machine} loses its power`);
			machines.crash(machine, 'power-loss');
		},
		stop: (machine) => {
			note([machine], `${machine} is asked to stop, and starts again`);
			machines.stop(machine);
		},
		restart: (machine) => {
			machines.check(machine);
			machines.restart(machine);
		},
		pause: (machine, forMs) => {
			note([machine], `${machine} stalls for ${forMs} ms`);
			machines.pause(machine, forMs);
		},
		twin: (machine) => {
			note([machine], `${machine} is started again while the old process keeps running`);
			machines.startTwin(machine);
			return { end: () => machines.endTwin(machine) };
		},
		jumpClock: (machine, byMs) => {
			note([machine], `the wall clock of ${machine} jumps by ${byMs} ms`);
			machines.jumpClock(machine, byMs);
		},
		partition: (left, right) => {
			const links = [...pairs(left, right), ...pairs(right, left)];
			return cut(links, `${left.join(', ')} and ${right.join(', ')} cannot reach each other`);
		},
		oneWayPartition: (from, to) =>
			cut(pairs(from, to), `${from.join(', ')} cannot send to ${to.join(', ')}`),
		reset: (machine, other) => {
			note([machine, other], `the connections between ${machine} and ${other} break`);
			network.reset(machine, other);
		},
		heal,
	};
}
