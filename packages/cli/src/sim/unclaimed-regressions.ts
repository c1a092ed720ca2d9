import { existsSync, statSync } from 'node:fs';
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

/**
 * Names the saved findings that a batch of a whole directory has not replayed, in a line each. A rename or a move of their
 * simulation would otherwise disable them unnoticed.
 */
export function unclaimedRegressions(
	path: string,
	{ batch }: SimRequest,
	{ regressions, isStopped }: BatchResult,
): readonly string[] {
	const isWhole = batch.regressions && batch.simulations === undefined && !isStopped;
	if (!isWhole || !statSync(path).isDirectory()) return [];
	return [...filesBelow(resolve(path))]
		.filter((file) => basename(dirname(file)) === 'regressions' && file.endsWith('.json'))
		.filter((file) => !regressions.includes(file))
		.flatMap((file) => remarkOn(file) ?? []);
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
	const app = resolve(file, '../..', module);
	const start = `${shownPath(file)} was not replayed:`;
	if (simulation !== generatedName)
		return `${start} no simulation beside its directory is named '${simulation}'. Correct its \`simulation\`, move it, or delete it.\n`;
	return existsSync(app)
		? `${start} it belongs to ${shownPath(app)}. Name that module to replay it.\n`
		: `${start} ${shownPath(app)} does not exist. Move it to \`regressions/\` beside the app, or delete it.\n`;
}
