import { existsSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { shownPath } from '@flotilla/server/cli';
import {
	type BatchResult,
	generatedName,
	type Orphan,
	orphansAmong,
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

/** Describes those that the batch has not replayed. A rename or a move would otherwise disable them unnoticed. */
export function unclaimedRegressions(
	saved: readonly string[],
	{ regressions, isStopped }: BatchResult,
): readonly Orphan[] {
	const unclaimed = isStopped ? [] : saved.filter((file) => !regressions.includes(file));
	return [...orphansAmong(unclaimed), ...unclaimed.flatMap((file) => ofOtherApp(file) ?? [])];
}

function ofOtherApp(file: string): Orphan | undefined {
	let regression: Regression;
	try {
		regression = readRegression(file);
	} catch {
		// Other tools have such directories too.
		return undefined;
	}
	const { simulation, module = 'app.ts' } = regression;
	if (simulation !== generatedName) return undefined;
	const app = resolve(file, '../..', module);
	const isCertain = !existsSync(app);
	const reason = isCertain
		? `${shownPath(app)} does not exist. Move it to \`regressions/\` beside the app, or delete it.`
		: `it belongs to ${shownPath(app)}. Name that module to replay it.`;
	return { text: `${shownPath(file)} was not replayed: ${reason}`, isCertain };
}
