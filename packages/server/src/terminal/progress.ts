import { columnsOf } from './columns.ts';
import { paintError } from './paint.ts';

/** The interval between updates, on a terminal or in a file. */
const DRAW_EVERY_MS = 200;
const PRINT_EVERY_MS = 10_000;

const BAR_CELLS_MAX = 24;
/** The bar's share of the line, on a narrow terminal. */
const BAR_SHARE = 0.2;
const CLEAR_LINE = '\r\x1b[2K';
/** A character cell that is filled by this many eighths. */
const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'];

/** The contents of a progress line. */
export interface ProgressState {
	/** 0 to 1. */
	readonly share: number;
	/** Most important first: a narrow terminal cuts off the last ones. */
	readonly parts: readonly string[];
}

/** A line on standard error that shows the progress of a long task. */
export class Progress {
	readonly #state: () => ProgressState;
	readonly #isTerminal = process.stderr.isTTY === true;
	readonly #timer: NodeJS.Timeout;
	#isDrawn = false;

	constructor(state: () => ProgressState) {
		this.#state = state;
		const everyMs = this.#isTerminal ? DRAW_EVERY_MS : PRINT_EVERY_MS;
		this.#timer = setInterval(() => this.#show(), everyMs).unref();
	}

	/** Removes the line, prints something else, and draws the line again below it. */
	around(print: () => void): void {
		this.#clear();
		print();
		if (this.#isTerminal) this.#show();
	}

	end(): void {
		clearInterval(this.#timer);
		this.#clear();
	}

	#show(): void {
		const state = this.#state();
		if (!this.#isTerminal) {
			process.stderr.write(`${state.parts.join(', ')}\n`);
			return;
		}
		const { bar, text } = progressLine(state, columnsOf(process.stderr));
		process.stderr.write(`${CLEAR_LINE}${paintError('cyan', bar)} ${text}`);
		this.#isDrawn = true;
	}

	#clear(): void {
		if (this.#isDrawn) process.stderr.write(CLEAR_LINE);
		this.#isDrawn = false;
	}
}

/** Cuts a progress line to the width of the terminal, because a wrapped line cannot be erased. */
export function progressLine(
	{ share, parts }: ProgressState,
	columns: number,
): { readonly bar: string; readonly text: string } {
	const cells = Math.min(BAR_CELLS_MAX, Math.floor(columns * BAR_SHARE));
	const bar = `▕${blocks(share, cells).padEnd(cells)}▏`;
	const room = columns - cells - 4;
	let text = '';
	for (const [index, word] of parts.entries()) {
		const longer = index === 0 ? word : `${text}, ${word}`;
		if (longer.length > room) break;
		text = longer;
	}
	return { bar, text };
}

/** Fills a share of some character cells. */
export function blocks(share: number, cells: number): string {
	const eighths = Math.floor(cells * 8 * share);
	const full = '█'.repeat(eighths / 8);
	return full.length < cells ? `${full}${EIGHTHS[eighths % 8]}` : full;
}
