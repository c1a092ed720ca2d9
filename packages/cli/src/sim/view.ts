import type { BatchListener, BatchResult } from '@flotilla/simulator';

/** Shows the progress and the result of a batch. */
export interface View extends BatchListener {
	ended(result: BatchResult): void;
	/** Removes the progress line after the batch failed to run. */
	abandoned?(): void;
}
