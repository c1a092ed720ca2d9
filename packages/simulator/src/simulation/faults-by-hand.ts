import type { Kernel } from '../kernel/kernel.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import { block, type Link, pairs } from '../scenario/nemesis.ts';
import type { FaultsByHand } from '../scenario/scenario.ts';
import { requireArgument, requireMachineLists } from './scenario-arguments.ts';

/** The faults of a process that also apply to a database server. */
const OF_SERVERS: ReadonlySet<keyof FaultsByHand> = new Set([
	'crash',
	'powerLoss',
	'restart',
	'pause',
]);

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
			requireProcess(machines, 'crash', machine);
			note([machine], `the process on ${machine} ends`);
			machines.crash(machine, 'crash');
		},
		powerLoss: (machine) => {
			requireProcess(machines, 'powerLoss', machine);
			note([machine], `${machine} loses its power`);
			machines.crash(machine, 'power-loss');
		},
		detachStandby: (machine) => {
			machines.check(machine);
			const goBack = machines.copy(machine);
			if (goBack === undefined)
				throw new TypeError(
					`'detachStandby' needs a database server with portable SQL, unlike '${machine}'.`,
				);
			note([machine], `the standby of ${machine} falls behind`);
			const promote = (): void => {
				note([machine], `the standby of ${machine} takes over`);
				goBack();
			};
			return { promote };
		},
		stop: (machine) => {
			requireProcess(machines, 'stop', machine);
			note([machine], `${machine} is asked to stop, and starts again`);
			machines.stop(machine);
		},
		restart: (machine) => {
			requireProcess(machines, 'restart', machine);
			machines.restart(machine);
		},
		pause: (machine, forMs) => {
			requireProcess(machines, 'pause', machine);
			requireArgument(
				'pause',
				'milliseconds from 0',
				forMs,
				typeof forMs === 'number' && forMs >= 0,
			);
			note([machine], `${machine} stalls for ${forMs} ms`);
			machines.pause(machine, forMs);
		},
		twin: (machine) => {
			requireProcess(machines, 'twin', machine);
			note([machine], `${machine} is started again while the old process keeps running`);
			machines.startTwin(machine);
			return { end: () => machines.endTwin(machine) };
		},
		jumpClock: (machine, byMs) => {
			requireProcess(machines, 'jumpClock', machine);
			requireArgument('jumpClock', 'milliseconds', byMs, Number.isFinite(byMs));
			note([machine], `the wall clock of ${machine} jumps by ${byMs} ms`);
			machines.jumpClock(machine, byMs);
		},
		partition: (left, right) => {
			requireMachineLists('partition', left, right);
			const links = [...pairs(left, right), ...pairs(right, left)];
			return cut(links, `${left.join(', ')} and ${right.join(', ')} cannot reach each other`);
		},
		oneWayPartition: (from, to) => {
			requireMachineLists('oneWayPartition', from, to);
			return cut(pairs(from, to), `${from.join(', ')} cannot send to ${to.join(', ')}`);
		},
		reset: (machine, other) => {
			note([machine, other], `the connections between ${machine} and ${other} break`);
			network.reset(machine, other);
		},
		heal,
	};
}

/** @throws {TypeError} The machine has no process that this fault could strike. */
function requireProcess(machines: FleetOfMachines, fault: keyof FaultsByHand, name: string): void {
	const kind = machines.kindOf(name);
	if (kind === 'double')
		throw new TypeError(
			`'${name}' is a double, which has no process for '${fault}'. Cut it off with faults.partition, or let its handler sleep or fail.`,
		);
	if (kind === 'database server' && !OF_SERVERS.has(fault))
		throw new TypeError(
			`'${fault}' does not apply to the database server '${name}'. These do: ${[...OF_SERVERS].join(', ')}, and the faults of the network.`,
		);
}
