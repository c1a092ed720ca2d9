import { printableLines } from '@flotilla/server/cli';
import type { BatchListener, BatchResult } from '@flotilla/simulator';

/** Shows the progress and the result of a batch. */
export interface View extends BatchListener {
	ended(result: BatchResult): void;
	/** Removes the progress line after the batch failed to run. */
	abandoned?(): void;
}

/** Names, rows and source lines come from the app, and must not steer the terminal. */
export function print(text: string): void {
	console.log(printableLines(text));
}
