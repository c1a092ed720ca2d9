import { neverHappened } from '../findings/seeds.ts';
import type { NeverHappened, SeedRun, SimulationName } from './results.ts';

/** Sums up the runs of a batch. Its size does not grow with the number of runs. */
export class Tally {
	#runs = 0;
	#events = 0;
	#virtualMs = 0;
	/** The number of runs of each operation in all simulations, by address. */
	readonly #operations: Record<string, number> = {};
	readonly #sometimes = new Map<SimulationName, Record<string, number>>();
	readonly #rolled = new Set<SimulationName>();

	add({ simulation, report }: SeedRun): void {
		this.#runs++;
		if (report === undefined) return;
		this.#events += report.events;
		this.#virtualMs += report.virtualMs;
		if (report.rolloutCalls) this.#rolled.add(simulation);
		const sums = this.#sometimes.get(simulation) ?? {};
		this.#sometimes.set(simulation, sums);
		addTo(sums, report.sometimes);
		addTo(this.#operations, report.operations);
	}

	get sums(): { readonly runs: number; readonly events: number; readonly virtualMs: number } {
		return { runs: this.#runs, events: this.#events, virtualMs: this.#virtualMs };
	}

	/** The addresses of operations that no run has called. */
	get unused(): readonly string[] {
		return neverHappened([{ sometimes: this.#operations }]);
	}

	hasRolled(simulation: SimulationName): boolean {
		return this.#rolled.has(simulation);
	}

	neverIn(simulation: SimulationName): readonly NeverHappened[] {
		const sometimes = this.#sometimes.get(simulation) ?? {};
		return neverHappened([{ sometimes }]).map((name) => ({ simulation, name }));
	}
}

function addTo(sums: Record<string, number>, counts: Readonly<Record<string, number>>): void {
	for (const [name, count] of Object.entries(counts)) sums[name] = (sums[name] ?? 0) + count;
}
