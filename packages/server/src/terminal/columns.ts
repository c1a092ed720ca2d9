/** The width of files, and of terminals that do not report theirs. */
const COLUMNS = 80;
const COLUMNS_OF_FILE = 150;
/** Narrower lines are unreadable. */
const COLUMNS_MIN = 60;

/** Returns how long a line may be without wrapping. */
export function columnsOf(stream: Pick<NodeJS.WriteStream, 'isTTY' | 'columns'>): number {
	if (!stream.isTTY) return COLUMNS_OF_FILE;
	// Terminals of unknown size report 0.
	return stream.columns > 0 ? stream.columns : COLUMNS;
}

/** Returns the width for running text, which may wrap on very narrow terminals. */
export function readableColumnsOf(stream: Pick<NodeJS.WriteStream, 'isTTY' | 'columns'>): number {
	return Math.max(COLUMNS_MIN, columnsOf(stream));
}
