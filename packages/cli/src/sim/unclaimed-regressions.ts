import { existsSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { shownPath } from '@flotilla/server/cli';
import {
	type BatchResult,
	generatedName,
	type Orphan,
	orphansAmong,
	orphansBeside,
	type Regression,
	readRegression,
} from '@flotilla/simulator';
import type { SimRequest } from './request.ts';
import { filesBelow, SIMULATION } from './simulation-files.ts';

/**
 * Prepares the search for saved findings that a batch does not replay. A rename or a move would otherwise disable them
 * unnoticed. Call it before the batch saves its findings.
 */
export function searchForOrphans(
	path: string,
	{ batch, snapshot }: SimRequest,
): (result: BatchResult, signal: AbortSignal) => Promise<readonly Orphan[]> {
	if (!batch.regressions || batch.simulations !== undefined) return async () => [];
	const whole = resolve(path);
	if (!statSync(whole).isDirectory())
		return async ({ simulations }, signal) =>
			SIMULATION.test(whole) ? orphansBeside(whole, simulations, signal) : [];
	const saved = [...filesBelow(whole)].filter(
		(file) => basename(dirname(file)) === 'regressions' && file.endsWith('.json'),
	);
	return async ({ regressions }) => {
		const unclaimed = saved.filter((file) => !regressions.includes(file));
		const { waiting = [], others = [] } = Object.groupBy(unclaimed, (file) =>
			!snapshot && regressionIn(file)?.snapshotTakenAt ? 'waiting' : 'others',
		);
		return [
			...orphansAmong(others),
			...others.flatMap((file) => ofOtherApp(file) ?? []),
			...waiting.map((file) => ({
				text: `${shownPath(file)} was not replayed: it needs --from with its snapshot.`,
				isCertain: false,
			})),
		];
	};
}

function regressionIn(file: string): Regression | undefined {
	try {
		return readRegression(file);
	} catch {
		// Other tools have such directories too.
		return undefined;
	}
}

function ofOtherApp(file: string): Orphan | undefined {
	const regression = regressionIn(file);
	if (regression === undefined) return undefined;
	const { simulation, module = 'app.ts' } = regression;
	if (simulation !== generatedName) return undefined;
	const app = resolve(file, '../..', module);
	const isCertain = !existsSync(app);
	const reason = isCertain
		? `${shownPath(app)} does not exist. Move it to \`regressions/\` beside the app, or delete it.`
		: `it belongs to ${shownPath(app)}. Name that module to replay it.`;
	return { text: `${shownPath(file)} was not replayed: ${reason}`, isCertain };
}
