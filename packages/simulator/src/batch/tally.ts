import type { CoverageItem } from '../coverage/coverage.ts';
import { neverHappened } from '../findings/seeds.ts';
import { CRASH_HINT } from '../kernel/assertions.ts';
import type { NeverHappened, SeedRun, SimulationName } from './results.ts';

/** For each operation. The message of a schema's refinement may differ in every run. */
const HINTS_MAX = 50;

/** Sums up the runs of a batch. Its size does not grow with the number of runs. */
export class Tally {
	#runs = 0;
	#events = 0;
	#virtualMs = 0;
	/** By simulation, and then by kind and name. */
	readonly #coverage = new Map<SimulationName, Map<string, CoverageItem>>();
	/** How many runs gave each hint, by the name of the operation. */
	readonly #hints = new Map<string, Map<string, number>>();
	readonly #generated = new Set<SimulationName>();
	readonly #sometimes = new Map<SimulationName, Record<string, number>>();
	readonly #fromSnapshot = new Set<SimulationName>();
	readonly #rolled = new Set<SimulationName>();

	add({ simulation, report }: SeedRun): void {
		this.#runs++;
		if (report === undefined) return;
		this.#events += report.events;
		this.#virtualMs += report.virtualMs;
		if (report.snapshotTakenAt !== undefined) this.#fromSnapshot.add(simulation);
		if (report.rolloutCalls) this.#rolled.add(simulation);
		const sums = this.#sometimes.get(simulation) ?? {};
		this.#sometimes.set(simulation, sums);
		addTo(sums, report.sometimes);
		if (report.isGenerated) this.#generated.add(simulation);
		merge(
			this.#coverage.getOrInsertComputed(simulation, () => new Map()),
			report.coverage,
		);
		for (const { name, count, hint } of report.coverage) {
			if (count > 0 || hint === undefined) continue;
			const runs = this.#hints.getOrInsertComputed(name, () => new Map());
			if (runs.has(hint) || runs.size < HINTS_MAX) runs.set(hint, (runs.get(hint) ?? 0) + 1);
		}
	}

	get sums(): { readonly runs: number; readonly events: number; readonly virtualMs: number } {
		return { runs: this.#runs, events: this.#events, virtualMs: this.#virtualMs };
	}

	/** The sums over all simulations, sorted by name. */
	get coverage(): readonly CoverageItem[] {
		const sums = new Map<string, CoverageItem>();
		for (const items of this.#coverage.values()) merge(sums, [...items.values()]);
		return sorted(sums).map((item) => {
			const isMissing = item.kind === 'operation' && item.count === 0;
			const runs = isMissing ? this.#hints.get(item.name) : undefined;
			if (runs === undefined) return item;
			return { ...item, hint: runs.has(CRASH_HINT) ? CRASH_HINT : mostFrequent(runs) };
		});
	}

	/** The unreached items of a simulation that a `focus` can influence. */
	goalsOf(simulation: SimulationName): readonly string[] {
		const unreached = sorted(this.#coverage.get(simulation) ?? new Map()).filter(
			({ count }) => count === 0,
		);
		// A saved finding has its goal, and the name of a step may contain a value of a snapshot.
		const isNameSafe = ({ kind }: CoverageItem): boolean =>
			kind === 'operation' || kind === 'error' || !this.#fromSnapshot.has(simulation);
		const ofApp = this.#generated.has(simulation)
			? unreached.filter((item) => item.kind !== 'state' && isNameSafe(item))
			: [];
		const states = unreached.filter(({ kind }) => kind === 'state');
		// Alternates between both, so that neither list has to end first.
		const goals = Array.from({ length: unreached.length }, (_, index) => [
			ofApp[index],
			states[index],
		]);
		return goals.flat().flatMap((item) => item?.name ?? []);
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

function merge(sums: Map<string, CoverageItem>, items: readonly CoverageItem[]): void {
	for (const { kind, name, count } of items) {
		const key = `${kind} ${name}`;
		sums.set(key, { kind, name, count: (sums.get(key)?.count ?? 0) + count });
	}
}

/** Takes the least of equally frequent ones, so that the order of the threads does not matter. */
function mostFrequent(counts: ReadonlyMap<string, number>): string {
	const most = Math.max(...counts.values());
	return [...counts.keys()].sort().find((text) => counts.get(text) === most) as string;
}

function sorted(items: ReadonlyMap<string, CoverageItem>): readonly CoverageItem[] {
	return [...items].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, item]) => item);
}
