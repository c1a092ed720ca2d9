import { shownPath } from '@flotilla/server/cli';
import type { BatchFinding, BatchResult, SeedRun, SimulationName } from '@flotilla/simulator';
import { regressionLine, replayLine } from './replay-line.ts';
import type { SimArguments, SimRequest } from './request.ts';
import { type SavedFinding, saveFinding } from './saved-finding.ts';
import type { View } from './view.ts';

/** Prints a batch as JSON. docs/reference/commands.md documents the fields. */
export class JsonLines implements View {
	readonly #request: SimRequest;
	readonly #typed: SimArguments;
	readonly #saved = new Map<BatchFinding, SavedFinding>();

	constructor(request: SimRequest, typed: SimArguments) {
		this.#request = request;
		this.#typed = typed;
	}

	ran({ simulation, seed, regression, focus, interleavings, failures, report }: SeedRun): void {
		print({
			...placeOf(simulation),
			seed,
			regression: regression === undefined ? null : shownPath(regression),
			focus: focus ?? null,
			interleavings: interleavings ?? null,
			traceHash: report?.traceHash ?? null,
			events: report?.events ?? 0,
			virtualMs: report?.virtualMs ?? 0,
			realMs: report?.realMs ?? 0,
			failures,
			warnings: report?.warnings ?? [],
			sometimes: report?.sometimes ?? {},
		});
	}

	found(finding: BatchFinding): void {
		const saved = saveFinding(finding, this.#request, (line) => this.output(line));
		if (saved !== undefined) this.#saved.set(finding, saved);
	}

	skipped(remark: string): void {
		this.output(`${remark}\n`);
	}

	output(text: string): void {
		process.stderr.write(text);
	}

	ended(result: BatchResult): void {
		const { simulations, findings, warnings, never, neverCounts, regressions: _, ...sums } = result;
		const { seeds } = this.#request.batch;
		print({
			summary: {
				simulations: simulations.map(placeOf),
				firstSeed: seeds[0],
				lastSeed: seeds.at(-1),
				...sums,
				comparisons: sums.comparisons.map(({ simulation, ...own }) => ({
					...placeOf(simulation),
					...own,
				})),
				findings: findings.map((finding) => this.#found(finding)),
				warnings: warnings.map((warning) => this.#found(warning)),
				never: never.map(({ simulation, name }) => ({ ...placeOf(simulation), name })),
				neverIsFinding: neverCounts,
			},
		});
	}

	#found(finding: BatchFinding): object {
		const { simulation, investigated, failure, seed, otherSeeds, regression, remark } = finding;
		const saved = this.#saved.get(finding);
		return {
			...placeOf(simulation),
			seed,
			otherSeeds,
			hasComeBack: finding.hasComeBack ?? false,
			failure: investigated?.failure ?? failure,
			faults: investigated?.faults ?? [],
			story: investigated?.report.stories[`${failure.kind}: ${failure.name}`] ?? [],
			only: investigated?.only ?? null,
			calls: investigated?.calls ?? null,
			remark: remark ?? null,
			replay:
				(investigated?.calls ?? investigated?.counterexample) && saved?.replay
					? regressionLine(saved.replay, this.#typed)
					: replayLine(finding, this.#typed, saved),
			regression: saved?.regression ?? (regression === undefined ? null : shownPath(regression)),
			page: saved?.page ?? null,
			diagrams: saved?.diagrams ?? [],
		};
	}
}

function placeOf({ file, name }: SimulationName): {
	readonly simulation: string;
	readonly file: string;
} {
	return { simulation: name, file: shownPath(file) };
}

function print(value: object): void {
	console.log(JSON.stringify(value));
}
