import type { Finding } from '../findings/investigate.ts';
import type { Failure } from '../kernel/assertions.ts';
import { limits } from '../limits.ts';
import type { BatchFinding, SeedRun, SimulationName } from './results.ts';

/** A finding that is still being completed. */
export interface OpenFinding extends BatchFinding {
	readonly otherSeeds: number[];
	otherRegressions?: readonly string[];
	investigated?: Finding;
	hasComeBack?: boolean;
	remark?: string;
}

/**
 * Collects the findings of a batch. The same failure of a simulation counts once, for all seeds.
 */
export class Findings {
	readonly #findings = new Map<string, OpenFinding>();

	get count(): number {
		return this.#findings.size;
	}

	add(
		{ simulation, seed, regression, focus }: SeedRun,
		failure: Failure,
	): { readonly finding: OpenFinding; readonly isNew: boolean } {
		const key = JSON.stringify([simulation.file, simulation.name, failure.kind, failure.name]);
		const known = this.#findings.get(key);
		if (known !== undefined) {
			const isKept = seed === known.seed || known.otherSeeds.includes(seed);
			if (!isKept && known.otherSeeds.length < limits.seedsOfFinding) known.otherSeeds.push(seed);
			if (regression !== undefined && regression !== known.regression)
				known.otherRegressions = [...(known.otherRegressions ?? []), regression].sort();
			return { finding: known, isNew: false };
		}
		const earlier = {
			...(regression !== undefined && { regression }),
			...(focus !== undefined && { focus }),
		};
		const finding: OpenFinding = { simulation, seed, otherSeeds: [], failure, ...earlier };
		this.#findings.set(key, finding);
		return { finding, isNew: true };
	}

	/** Sorts by simulation, then by seed, so that the order of the threads does not matter. */
	inOrderOf(simulations: readonly SimulationName[]): readonly BatchFinding[] {
		const place = ({ simulation, seed }: BatchFinding) => ({
			simulation: simulations.indexOf(simulation),
			seed,
		});
		for (const { otherSeeds } of this.#findings.values()) otherSeeds.sort((one, two) => one - two);
		return [...this.#findings.values()].sort((left, right) => {
			const [one, other] = [place(left), place(right)];
			return one.simulation - other.simulation || one.seed - other.seed;
		});
	}
}
