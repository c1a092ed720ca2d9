import {
	duration,
	Progress,
	type ProgressState,
	paint,
	printableLines,
	quantity,
	rate,
	readableColumnsOf,
	shownPath,
} from '@flotilla/server/cli';
import {
	type BatchFinding,
	type BatchResult,
	findingText,
	generatedName,
	type Replay,
	type SeedRun,
	type SimulationName,
} from '@flotilla/simulator';
import { comparisonLines } from './comparison-lines.ts';
import { caveatOf, coverageLines } from './coverage-lines.ts';
import { regressionLine, replayLine } from './replay-line.ts';
import { replayRemarksOf } from './replay-remarks.ts';
import type { SimArguments, SimRequest } from './request.ts';
import { type SavedFinding, saveFinding } from './saved-finding.ts';
import { print, type View } from './view.ts';

const SEEDS_SHOWN = 8;
const SIGNIFICANT_RUNS = 3;

/** Prints a batch for people: a progress line, each finding once it is shrunk, and a summary. */
export class TextView implements View {
	readonly #request: SimRequest;
	readonly #typed: SimArguments;
	readonly #startedMs = performance.now();
	readonly #progress = new Progress(() => this.#state());
	#planned = 0;
	#runs = 0;
	#virtualMs = 0;
	/** The failures so far, shrunk or not. */
	readonly #failed = new Set<string>();
	readonly #warned = new Set<string>();
	#shrinking = '';

	constructor(request: SimRequest, typed: SimArguments) {
		this.#request = request;
		this.#typed = typed;
	}

	planned(simulations: readonly SimulationName[], runs: number): void {
		const { batch, impliedApp } = this.#request;
		const { seeds } = batch;
		this.#planned = runs;
		const [first, last] = [seeds[0], seeds.at(-1)];
		const which = first === last ? `seed ${first}` : `seeds ${first} to ${last}`;
		const earlier = runs - simulations.length * seeds.length;
		const also = earlier === 0 ? '' : `, after ${quantity(earlier, 'earlier finding')}`;
		const app = impliedApp === undefined ? '' : ` of ${shownPath(impliedApp)}`;
		this.#progress.around(() => {
			print(`${quantity(simulations.length, 'simulation')}${app}, ${which}${also}`);
		});
	}

	ran(run: SeedRun): void {
		const { simulation, failures, report } = run;
		const [failure] = failures;
		const remarks = replayRemarksOf(this.#request, run);
		if (remarks !== '') this.output(remarks);
		this.#runs++;
		if (failure !== undefined) {
			this.#failed.add(JSON.stringify([simulation, failure.kind, failure.name]));
		}
		for (const { name } of report?.warnings ?? [])
			this.#warned.add(JSON.stringify([simulation, name]));
		this.#virtualMs += report?.virtualMs ?? 0;
	}

	shrinking({ seed, failure }: BatchFinding, attempts: number, { only, calls }: Replay): void {
		// Shrinking may take longer than the search, and the line is often enough.
		if (attempts === 1 && failure.place !== undefined) {
			const line = `Seed ${seed} points to ${failure.place}: ${failure.name.replace(/\.$/, '')}. Its story follows.`;
			this.#progress.around(() => print(`\n${line}`));
		}
		const parts = [calls && quantity(calls.length, 'call'), only && quantity(only.length, 'fault')];
		this.#shrinking = `shrinking seed ${seed}: attempt ${attempts}, testing ${parts.filter(Boolean).join(' and ')}`;
	}

	found(finding: BatchFinding): void {
		this.#shrinking = '';
		const { simulation, failure } = finding;
		if (failure.kind === 'anomaly')
			this.#failed.add(JSON.stringify([simulation, failure.kind, failure.name]));
		const saved = saveFinding(finding, this.#request, (line) => this.output(line));
		this.#progress.around(() => print(`\n${this.#textOf(finding, saved)}`));
	}

	skipped(remark: string): void {
		this.output(`${remark}\n`);
	}

	output(text: string): void {
		this.#progress.around(() => process.stderr.write(printableLines(text)));
	}

	ended(result: BatchResult): void {
		this.#progress.end();
		print(`\n${summaryOf(result, this.#planned, this.#request)}`);
	}

	abandoned(): void {
		this.#progress.end();
	}

	#state(): ProgressState {
		const seconds = (performance.now() - this.#startedMs) / 1_000;
		const share = this.#planned === 0 ? 0 : this.#runs / this.#planned;
		const parts = [`${this.#runs}/${this.#planned} runs`];
		if (this.#shrinking !== '') parts.push(this.#shrinking);
		// The first runs also load the code, so their duration is no estimate.
		else if (share < 1 && this.#runs >= SIGNIFICANT_RUNS) {
			parts.push(`${duration((seconds / share - seconds) * 1_000)} left`);
		}
		parts.push(
			quantity(this.#failed.size, 'finding'),
			...(this.#warned.size === 0 ? [] : [quantity(this.#warned.size, 'warning')]),
			`${rate((60 * this.#runs) / seconds)} runs a minute`,
			`${rate(this.#virtualMs / 1_000 / seconds)}x real time`,
		);
		return { share, parts };
	}

	#textOf(finding: BatchFinding, saved: SavedFinding | undefined): string {
		const [first = '', ...body] = bodyOf(finding).split('\n');
		const lines = [
			paint([finding.failure.kind === 'warning' ? 'yellow' : 'red', 'bold'], first),
			...body,
			'',
		];
		if (finding.remark !== undefined) lines.push(`  ${paint('yellow', finding.remark)}`);
		const { seed, investigated: { seed: shown } = finding } = finding;
		if (shown !== seed)
			lines.push(`  Seed ${seed} found it. The story is of seed ${shown}, which needs no faults.`);
		if (finding.hasComeBack) lines.push('  An earlier finding, which has come back.');
		else if (finding.regression !== undefined && finding.failure.kind !== 'warning') {
			const file = shownPath(finding.regression);
			lines.push(`  This is the replay of ${file}, which was saved for another failure.`);
		}
		const line = replayLine(finding, this.#typed, saved);
		// Without a file, no command repeats the calls of the story alone.
		const label = finding.investigated?.calls && !finding.regression ? 'Seed:  ' : 'Replay:';
		if (saved?.replay === undefined) lines.push(`  ${label}  ${line}`);
		else
			lines.push(`  Replay:  ${regressionLine(saved.replay, this.#typed)}`, `  Seed:    ${line}`);
		if (saved === undefined) return lines.join('\n');
		const { page, diagrams } = saved;
		if (page !== undefined) lines.push(`  Page:    ${page}`);
		lines.push(...diagrams.map((diagram) => `  Diagram: ${diagram}`));
		return lines.join('\n');
	}
}

function bodyOf({ simulation, seed, failure, investigated }: BatchFinding): string {
	if (investigated !== undefined) {
		return findingText(simulation.name, investigated, readableColumnsOf(process.stdout));
	}
	const { kind, name, message } = failure;
	return `${simulation.name}: ${kind}: ${name}\n  ${message.replaceAll('\n', '\n  ')}\n  seed ${seed}`;
}

function summaryOf(result: BatchResult, planned: number, { batch }: SimRequest): string {
	// A saved finding makes only the few calls that it needs.
	const coverage = (batch.saved?.calls ?? batch.saved?.oracles) ? [] : result.coverage;
	const {
		runs,
		findings,
		warnings,
		never,
		neverCounts,
		simulations,
		events,
		virtualMs,
		realMs,
		isStopped,
	} = result;
	const done = isStopped
		? `Stopped after ${runs} of ${quantity(planned, 'run')}`
		: quantity(runs, 'run');
	const lines = [
		`${done} in ${duration(realMs)}: ` +
			`${quantity(events, 'event')}, ${rate(virtualMs / realMs)}x real time`,
	];
	lines.push(...comparisonLines(result));
	if (findings.length > 0) {
		lines.push(paint('red', quantity(findings.length, 'finding')), ...findings.map(lineOf));
	} else if (warnings.length === 0) {
		const caveat = isStopped ? ' so far' : caveatOf(coverage);
		lines.push(paint(caveat === '' ? 'green' : 'yellow', `Nothing found${caveat}`));
	}
	if (warnings.length > 0)
		lines.push(paint('yellow', quantity(warnings.length, 'warning')), ...warnings.map(lineOf));
	if (never.length > 0) {
		const colour = neverCounts ? 'red' : 'yellow';
		lines.push(paint(colour, 'Never happened, so it was not tested:'));
		lines.push(...never.map(({ simulation, name }) => `  ${simulation.name}: ${name}`));
	}
	// After a failure before any call, the list of what is missing would be the whole app.
	const hasCalled = coverage.some(
		({ kind, count, hint }) => kind !== 'state' && (count > 0 || hint !== undefined),
	);
	const app = simulations.find(({ name }) => name === generatedName)?.file;
	if (findings.length === 0 || hasCalled) lines.push(...coverageLines(coverage, app));
	if (findings.length > 0 && coverage.some(({ hint }) => hint !== undefined))
		lines.push('  A failure ends its run, so some of these may have lacked only time.');
	return lines.join('\n');
}

function lineOf(finding: BatchFinding): string {
	const { simulation, seed, otherSeeds, failure, regression = [], otherRegressions = [] } = finding;
	const where = `${shownPath(simulation.file)}, ${simulation.name}`;
	const files = [regression, otherRegressions].flat().sort().map(shownPath).join(', ');
	const parts = [where, seedsText(seed, otherSeeds), ...(files === '' ? [] : [files])];
	return `  ${failure.kind}: ${failure.name}  (${parts.join('; ')})`;
}

function seedsText(seed: number, others: readonly number[]): string {
	if (others.length === 0) return `seed ${seed}`;
	const shown = [seed, ...others].slice(0, SEEDS_SHOWN).join(', ');
	const rest = others.length + 1 - SEEDS_SHOWN;
	return `seeds ${shown}${rest > 0 ? ` and ${rest} more` : ''}`;
}
