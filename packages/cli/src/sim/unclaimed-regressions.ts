import { statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { shownPath } from '@flotilla/server/cli';
import {
	type BatchResult,
	generatedName,
	orphanText,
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

/** A saved finding that a batch has not replayed. */
export interface Unclaimed {
	readonly text: string;
	/** Whether no other batch would replay it either. */
	readonly isOrphan: boolean;
}

/** Describes those that the batch has not replayed. A rename or a move would otherwise disable them unnoticed. */
export function unclaimedRegressions(
	saved: readonly string[],
	{ regressions, isStopped }: BatchResult,
): readonly Unclaimed[] {
	const unclaimed = isStopped ? [] : saved.filter((file) => !regressions.includes(file));
	return unclaimed.flatMap((file) => {
		const orphan = orphanText(file, []);
		const text = orphan ?? otherAppText(file);
		return text === undefined ? [] : { text, isOrphan: orphan !== undefined };
	});
}

function otherAppText(file: string): string | undefined {
	let regression: Regression;
	try {
		regression = readRegression(file);
	} catch {
		return undefined;
	}
	const { simulation, module = 'app.ts' } = regression;
	if (simulation !== generatedName) return undefined;
	const app = shownPath(resolve(file, '../..', module));
	return `${shownPath(file)} was not replayed: it belongs to ${app}. Name that module to replay it.`;
}
