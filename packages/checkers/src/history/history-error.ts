/** The history cannot be checked: it is unreadable or contradicts itself. */
export class HistoryError extends Error {
	readonly code = 'FLOTILLA_HISTORY_UNREADABLE';
	readonly effect = 'none';
	/** The line in the text, from 1; `undefined` if the history was not parsed from text. */
	readonly line: number | undefined;
	/** The index of the invalid operation, if the history was not parsed from text. */
	readonly operation: number | undefined;

	constructor(problem: string, line?: number, operation?: number) {
		super(line === undefined ? problem : `line ${line}: ${problem}`);
		this.name = 'HistoryError';
		this.line = line;
		this.operation = operation;
	}
}

/** Recognises a `HistoryError` by its code. */
export function isHistoryError(error: unknown): error is HistoryError {
	return (error as Partial<HistoryError> | null)?.code === 'FLOTILLA_HISTORY_UNREADABLE';
}
