import { duration, paint, printableLines, quantity, UsageError } from '@flotilla/server/cli';
import type { BatchResult, SeedRun, SimulationName, TraceEntry } from '@flotilla/simulator';
import { replayRemarksOf } from './replay-remarks.ts';
import type { SimArguments, SimRequest } from './request.ts';
import { print, type View } from './view.ts';

/** The colours of trace entries by kind. */
const colourOf: Readonly<Record<string, 'red' | 'yellow' | 'cyan' | 'gray'>> = {
	fault: 'yellow',
	failure: 'red',
	healed: 'cyan',
	timer: 'gray',
	turn: 'gray',
};

/** Prints the trace of a single run, as text or JSON. */
export class TraceView implements View {
	readonly #request: SimRequest;
	readonly #json: boolean;

	constructor(request: SimRequest, { json = false }: SimArguments) {
		this.#request = request;
		this.#json = json;
	}

	planned(simulations: readonly SimulationName[], runs: number): void {
		if (runs === 1) return;
		const names = simulations.map(({ name }) => `'${name}'`).join(', ');
		throw new UsageError(
			`--trace prints a single run: choose a simulation with --simulation: ${names}.`,
		);
	}

	ran(run: SeedRun): void {
		const { report, failures, seed } = run;
		if (report !== undefined) this.#entries(report.entries, report.events);
		if (this.#json) return;
		for (const { kind, name, message } of [...failures, ...(report?.warnings ?? [])]) {
			const title = paint(kind === 'warning' ? 'yellow' : 'red', `${kind}: ${name}`);
			print(`\n${title}\n  ${message.replaceAll('\n', '\n  ')}`);
		}
		if (report === undefined) return;
		const { events, virtualMs, traceHash } = report;
		print(
			`\nseed ${seed}: ${quantity(events, 'event')} in ${duration(virtualMs)} of virtual time, trace ${traceHash}`,
		);
		this.output(replayRemarksOf(this.#request, run));
	}

	skipped(remark: string): void {
		this.output(`${remark}\n`);
	}

	output(text: string): void {
		process.stderr.write(printableLines(text));
	}

	ended({ isStopped }: BatchResult): void {
		if (isStopped) console.error('Stopped before the run had ended.');
	}

	#entries(entries: readonly TraceEntry[], events: number): void {
		if (this.#json) {
			for (const entry of entries) print(JSON.stringify(entry));
			return;
		}
		const machineWidth = widthOf(entries.map(({ machine }) => machine));
		const kindWidth = widthOf(entries.map(({ kind }) => kind));
		for (const { atMs, machine, kind, text } of entries) {
			const where = `${stamp(atMs)}  ${machine.padEnd(machineWidth)}  ${kind.padEnd(kindWidth)}`;
			const line = `${where}  ${text.replaceAll('\n', ' ')}`;
			const colour = colourOf[kind];
			print(colour === undefined ? line : paint(colour, line));
		}
		if (entries.length === 0) print(`None of the ${events} events has a description.`);
	}
}

function widthOf(words: readonly string[]): number {
	return words.reduce((width, { length }) => Math.max(width, length), 0);
}

/** Formats virtual time to the microsecond, the precision at which events are ordered. */
function stamp(atMs: number): string {
	return `${atMs.toFixed(3).padStart(12)} ms`;
}
