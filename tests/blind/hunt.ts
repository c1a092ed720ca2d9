import { readFileSync } from 'node:fs';
import { type BatchFinding, type BatchOptions, runBatch } from '@flotilla/simulator';
import type { Bug } from './bugs.ts';
import { linesAround } from './lines-around.ts';

/** `app.ts` has no line of test code. */
export type Entry = 'app.ts' | 'invariants.sim.ts';

export interface Hunt {
	readonly finding: BatchFinding | undefined;
	readonly runs: number;
	/** CPU seconds until a run has shown it, and until it has been shrunk and printed. */
	readonly cpuSeconds: { readonly found: number; readonly printed: number };
	/** Whether the finding names the faulty line, its statement, or a statement next to that. */
	readonly namesLine: boolean;
}

const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1);

/** Runs what `flotilla sim` runs by default. */
export function batchOf(app: string, entry: Entry): BatchOptions {
	return { files: [import.meta.resolve(`./${app}/${entry}`)], seeds: SEEDS, steer: true, jobs: 1 };
}

/** Returns the file of a bug, with the bug in it. */
export function planted({ name, app, file, find, replace, faulty }: Bug) {
	const url = import.meta.resolve(`./${app}/${file}`);
	const source = splitOnce(name, readFileSync(new URL(url), 'utf8'), find).join(replace);
	return { url, source, offset: splitOnce(name, source, faulty)[0].length };
}

/**
 * Plants a bug, and stops at the first finding or warning.
 *
 * @param known The names of those that the app has without the bug.
 */
export async function hunt(
	bug: Bug,
	batch: BatchOptions,
	known: readonly string[] = [],
): Promise<Hunt> {
	const { url, source, offset } = planted(bug);
	const before = process.cpuUsage();
	const seconds = (): number => {
		const { user, system } = process.cpuUsage(before);
		return (user + system) / 1e6;
	};
	// No further seed runs while a finding is shrunk.
	let lastRunSeconds = 0;
	const ran = (): void => {
		lastRunSeconds = seconds();
	};
	const stop = new AbortController();
	let finding: BatchFinding | undefined;
	const found = (one: BatchFinding): void => {
		if (known.includes(one.failure.name)) return;
		finding ??= one;
		stop.abort();
	};
	const options = { replacements: new Map([[url, source]]) };
	const { runs } = await runBatch({ ...batch, options, signal: stop.signal, on: { ran, found } });
	const cpuSeconds = { found: lastRunSeconds, printed: seconds() };
	const [first, last] = linesAround(source, offset);
	const namesLine = linesNamed(finding, `${bug.app}/${bug.file}`).some(
		(line) => line >= first && line <= last,
	);
	return { finding, runs, cpuSeconds, namesLine };
}

function linesNamed(finding: BatchFinding | undefined, file: string): readonly number[] {
	if (finding?.investigated === undefined) return [];
	const { failure, report } = finding.investigated;
	const steps = report.stories[`${failure.kind}: ${failure.name}`] ?? [];
	const text = [
		failure.message,
		...steps.flatMap(({ source, caller }) => [source?.place, caller?.place]),
	].join('\n');
	return text
		.split(`${file}:`)
		.slice(1)
		.map((rest) => Number.parseInt(rest, 10));
}

function splitOnce(name: string, source: string, piece: string): readonly [string, string] {
	const [before = '', after, more] = source.split(piece);
	if (after !== undefined && more === undefined) return [before, after];
	throw new Error(`The bug '${name}' does not fit: its file must have this once:\n${piece}`);
}
