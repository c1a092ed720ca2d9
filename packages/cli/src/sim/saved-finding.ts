import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shownPath } from '@flotilla/server/cli';
import {
	type BatchFinding,
	saveRegression,
	sequenceOf,
	toMermaid,
	toSvg,
} from '@flotilla/simulator';
import type { SimRequest } from './request.ts';

/** The files of a finding, with paths relative to the current directory. */
export interface SavedFinding {
	/** The regression, which later runs replay first. */
	readonly regression: string;
	readonly diagrams: readonly string[];
}

const DIRECTORY = '.flotilla/findings';

/** Saves a finding; `undefined` if it is saved already or could not be shrunk. */
export function saveFinding(
	finding: BatchFinding,
	{ batch: { options: { forMs, limits } = {} } }: SimRequest,
): SavedFinding | undefined {
	const { simulation, investigated, regression } = finding;
	if (investigated === undefined || regression !== undefined) return undefined;
	const beside = fileURLToPath(new URL('regressions/', simulation.file));
	const path = saveRegression(beside, simulation.name, investigated, {
		...(forMs !== undefined && { forMs }),
		...(limits !== undefined && { limits }),
	});
	const sequence = sequenceOf(investigated);
	mkdirSync(DIRECTORY, { recursive: true });
	const picture = join(DIRECTORY, basename(path, '.json'));
	const files = { [`${picture}.svg`]: toSvg(sequence), [`${picture}.mmd`]: toMermaid(sequence) };
	for (const [file, text] of Object.entries(files)) writeFileSync(file, text);
	return { regression: shownPath(path), diagrams: Object.keys(files) };
}
