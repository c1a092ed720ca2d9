import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shownPath } from '@flotilla/server/cli';
import {
	type BatchFinding,
	type Finding,
	findingFileName,
	findingPage,
	generatedName,
	saveRegression,
	sequenceOf,
	toMermaid,
	toSvg,
} from '@flotilla/simulator';
import type { SimRequest } from './request.ts';

/** The files of a finding, with paths relative to the current directory. */
export interface SavedFinding {
	/** The regression, which later runs replay first. A warning has none. */
	readonly regression: string | undefined;
	/** The file that replays the run of the story: the regression, or the calls of a warning. */
	readonly replay: string | undefined;
	readonly page: string;
	readonly diagrams: readonly string[];
}

const DIRECTORY = '.flotilla/findings';

/** Saves a finding; `undefined` if it is saved already, could not be shrunk, or needs no file. */
export function saveFinding(finding: BatchFinding, request: SimRequest): SavedFinding | undefined {
	const { simulation, investigated, regression } = finding;
	if (investigated === undefined || regression !== undefined) return undefined;
	if (investigated.isBrokenStart) return undefined;
	const isWarning = investigated.failure.kind === 'warning';
	const sequence = sequenceOf(investigated);
	mkdirSync(DIRECTORY, { recursive: true });
	const write = (extension: string, text: string): string => {
		const path = join(DIRECTORY, `${findingFileName(simulation.name, investigated)}.${extension}`);
		writeFileSync(path, text);
		return path;
	};
	const hasFile = !isWarning || investigated.calls !== undefined;
	const replay = hasFile ? shownPath(keep(finding, investigated, request)) : undefined;
	return {
		regression: isWarning ? undefined : replay,
		replay,
		page: write('html', findingPage(simulation.name, investigated)),
		diagrams: [write('svg', toSvg(sequence)), write('mmd', toMermaid(sequence))],
	};
}

/** Saves a regression beside its simulation, and a warning where later runs do not look. Returns its path. */
function keep(
	{ simulation, focus }: BatchFinding,
	investigated: Finding,
	{ batch }: SimRequest,
): string {
	const { forMs, faults, engine, limits } = batch.options ?? {};
	const beside = fileURLToPath(new URL('regressions/', simulation.file));
	const directory = investigated.failure.kind === 'warning' ? DIRECTORY : beside;
	const module = relative(dirname(directory), fileURLToPath(simulation.file));
	return saveRegression(directory, simulation.name, investigated, {
		...(forMs !== undefined && { forMs }),
		...(faults !== undefined && { faults }),
		...(engine !== undefined && { engine }),
		...(limits !== undefined && { limits }),
		...(focus !== undefined && { focus }),
		...((simulation.name === generatedName || directory !== beside) && { module }),
	});
}
