import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { shownPath } from '@flotilla/server/cli';
import {
	type BatchResult,
	generatedName,
	type Regression,
	readRegression,
} from '@flotilla/simulator';
import type { SimRequest } from './request.ts';
import { filesBelow } from './simulation-files.ts';

/** The files that may be saved findings, if a batch runs a whole directory. Call it before the batch adds its own. */
export function savedFindingsOf(path: string, { batch }: SimRequest): readonly string[] {
	const isWhole = batch.regressions && batch.simulations === undefined;
	if (!isWhole || !statSync(path).isDirectory()) return [];
	return [...filesBelow(resolve(path))].filter(
		(file) => basename(dirname(file)) === 'regressions' && file.endsWith('.json'),
	);
}

/** Names those that the batch has not replayed, in a line each. A rename or a move would otherwise disable them unnoticed. */
export function unclaimedRegressions(
	saved: readonly string[],
	{ regressions, isStopped }: BatchResult,
): readonly string[] {
	const unclaimed = isStopped ? [] : saved.filter((file) => !regressions.includes(file));
	return unclaimed.flatMap((file) => remarkOn(file) ?? []);
}

function remarkOn(file: string): string | undefined {
	let regression: Regression;
	try {
		regression = readRegression(file);
	} catch {
		// Other tools have such directories too.
		return undefined;
	}
	const { simulation, module = 'app.ts' } = regression;
	if (hasSimTest(resolve(file, '../..'), simulation)) return undefined;
	const app = resolve(file, '../..', module);
	const start = `${shownPath(file)} was not replayed:`;
	if (simulation !== generatedName)
		return `${start} no simulation beside its directory is named '${simulation}'. Correct its \`simulation\`, move it, or delete it.\n`;
	return existsSync(app)
		? `${start} it belongs to ${shownPath(app)}. Name that module to replay it.\n`
		: `${start} ${shownPath(app)} does not exist. Move it to \`regressions/\` beside the app, or delete it.\n`;
}

/** A `simTest` may define its simulation in the file of the test. */
function hasSimTest(directory: string, simulation: string): boolean {
	return filesBelow(directory)
		.filter((file) => /\.(?:test|spec)\.[cm]?[jt]s$/.test(file))
		.map((file) => readFileSync(file, 'utf8'))
		.some((text) => text.includes('simTest(') && text.includes(simulation));
}
