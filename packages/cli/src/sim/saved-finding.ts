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
	readonly page: string | undefined;
	readonly diagrams: readonly string[];
}

const DIRECTORY = '.flotilla/findings';

/**
 * Saves a finding; `undefined` if it is saved already, could not be shrunk, or needs no file.
 *
 * @param warn Gets a line if a file cannot be written. That must not hide the finding.
 */
export function saveFinding(
	finding: BatchFinding,
	request: SimRequest,
	warn: (line: string) => void,
): SavedFinding | undefined {
	const { simulation, investigated, regression, failure } = finding;
	if (!request.saves || investigated === undefined || regression !== undefined) return undefined;
	if (investigated.failsEverySeed) return undefined;
	const trying = <T>(save: () => T): T | undefined => {
		try {
			return save();
		} catch (error) {
			const { syscall, message } = error as NodeJS.ErrnoException;
			if (syscall === undefined) throw error;
			warn(`A file of the finding '${failure.name}' was not saved: ${message}\n`);
			return undefined;
		}
	};
	const isWarning = failure.kind === 'warning';
	// Calls and pictures would copy the data of a snapshot.
	const hasData = investigated.report.snapshotTakenAt !== undefined;
	const hasFile = !isWarning || (investigated.calls !== undefined && !hasData);
	const replay = hasFile
		? trying(() => shownPath(keep(finding, investigated, request)))
		: undefined;
	const pictures = hasData ? [] : trying(() => writePictures(simulation.name, investigated));
	const [page, ...diagrams] = pictures ?? [];
	return { regression: isWarning ? undefined : replay, replay, page, diagrams };
}

/** Returns the path of the page, and then those of the diagrams. */
function writePictures(simulation: string, finding: Finding): readonly string[] {
	const sequence = sequenceOf(finding);
	const texts = {
		html: findingPage(simulation, finding),
		svg: toSvg(sequence),
		mmd: toMermaid(sequence),
	};
	mkdirSync(DIRECTORY, { recursive: true });
	return Object.entries(texts).map(([extension, text]) => {
		const path = join(DIRECTORY, `${findingFileName(simulation, finding)}.${extension}`);
		writeFileSync(path, text);
		return path;
	});
}

/** Saves a regression beside its simulation, and a warning where later runs do not look. Returns its path. */
function keep(
	{ simulation, focus }: BatchFinding,
	investigated: Finding,
	{ batch, snapshot }: SimRequest,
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
		...(snapshot && { snapshotTakenAt: snapshot.takenAt }),
		...((simulation.name === generatedName || directory !== beside) && { module }),
	});
}
