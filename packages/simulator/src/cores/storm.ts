import type { CoreMachine } from './core-machine.ts';
import type { Datagrams } from './datagrams.ts';
import { FAIR, type Weather } from './weather.ts';
import type { CoreWorld } from './world.ts';

type Victim = Pick<
	CoreMachine<never, never, never, never>,
	'name' | 'crash' | 'pause' | 'step' | 'stalledUntilMs' | 'clockAheadMs'
>;

export interface StormOptions {
	readonly forMs: number;
	/** The protocol's own timeout, which is the scale of all faults. */
	readonly timeoutMs: number;
	readonly weather: Weather;
	readonly network: Pick<Datagrams<never>, 'isCut'>;
	readonly machines: () => readonly Victim[];
	/** Half of all faults strike this machine. */
	readonly leader: () => Victim | undefined;
}

/** Runs the world under a random choice of lasting faults, then ends all faults. */
export function storm(world: CoreWorld, options: StormOptions): void {
	const { forMs, timeoutMs, weather, network, machines, leader } = options;
	const faults = faultsOf(world, options).filter(() => world.happens(0.6));
	const strike = (victim: Victim): void => {
		if (faults.length === 0 || world.nowMs >= forMs) return;
		world.pick(faults)(victim, Math.ceil(world.draw(6 * timeoutMs)));
	};
	world.repeat({ meanMs: timeoutMs * world.pick([1, 3, 8]), untilMs: forMs }, () => {
		strike((world.happens(0.5) && leader()) || world.pick(machines()));
	});
	// Leaders that fall in their first moments leave the most different logs behind.
	const shortReignShare = world.pick([0, 0.5, 0.9]);
	world.onElected = (elected) => {
		const victim = machines().find(({ name }) => name === elected);
		if (victim === undefined || !world.happens(shortReignShare)) return;
		world.after(world.draw(6 * (weather.latencyMs + weather.syncMs)), () => strike(victim));
	};
	world.run(forMs);
	if (world.failure !== undefined) return;
	world.fault([], 'no further faults begin');
	Object.assign(weather, FAIR);
	network.isCut = undefined;
}

type Fault = (victim: Victim, forMs: number) => void;

function faultsOf(world: CoreWorld, { network, machines }: StormOptions): readonly Fault[] {
	const cut = (text: string, forMs: number, isCut: typeof network.isCut): void => {
		world.fault([], `${text} for ${forMs} ms`);
		network.isCut = isCut;
		world.after(forMs, () => {
			if (network.isCut === isCut) network.isCut = undefined;
		});
	};
	return [
		(victim) => victim.crash(),
		() => {
			for (const machine of machines()) if (world.happens(0.8)) machine.crash();
		},
		(victim, forMs) => {
			world.fault([victim.name], `stalls for ${forMs} ms`);
			victim.pause(forMs);
		},
		(victim, forMs) => {
			world.fault([victim.name], `its disk stalls for ${forMs} ms`);
			victim.stalledUntilMs = world.nowMs + forMs;
		},
		(victim, forMs) => {
			const side = world.machines.filter((name) => name === victim.name || world.happens(0.2));
			cut(`${side} cut off`, forMs, (from, to) => side.includes(from) !== side.includes(to));
		},
		// The others elect a new leader before the old one has any reason to doubt.
		({ name }, forMs) => {
			cut(`other clocks jump, ${name} cut off`, forMs, (from, to) => from === name || to === name);
			const others = machines().filter((machine) => machine.name !== name);
			for (const machine of others) machine.clockAheadMs += forMs;
			world.pick(others)?.step({ kind: 'wake' });
		},
		({ name }, forMs) => cut(`${name} hears nobody`, forMs, (_, to) => to === name),
		({ name }, forMs) => cut(`nobody hears ${name}`, forMs, (from) => from === name),
		({ name }, forMs) => {
			const ends = [name, world.pick(world.machines)];
			cut(`link ${ends} cut`, forMs, (from, to) => ends.includes(from) && ends.includes(to));
		},
	];
}
