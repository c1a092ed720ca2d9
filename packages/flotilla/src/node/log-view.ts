import { readableLine } from './log-line.ts';
import { isExternalFrame, shortFrame } from './stack-frames.ts';
import { paintError } from './terminal-text.ts';

/** Longer lines are cut. */
const LINE_LENGTH_MAX = 1_000_000;

/** Lines that Node.js prints around the error of a failed process. */
const NOISE = /^(?:Node\.js v\d+\.|node:internal\/.*:\d+$)/;

/** Formats the JSON lines of a log, and prints all other lines unchanged. */
export class LogView {
	readonly #write: (text: string) => void;
	#rest = '';

	constructor(write: (text: string) => void) {
		this.#write = write;
	}

	/** Takes output in pieces of any size. */
	push(text: string): void {
		const lines = `${this.#rest}${text}`.split('\n');
		this.#rest = (lines.pop() ?? '').slice(0, LINE_LENGTH_MAX);
		for (const line of lines) this.#show(line);
	}

	/** Prints the last line even without a line break. */
	end(): void {
		if (this.#rest !== '') this.#show(this.#rest);
		this.#rest = '';
	}

	#show(line: string): void {
		const record = recordOf(line);
		if (record !== undefined) this.#write(`${readableLine(record)}\n`);
		else if (/^\s+at /.test(line)) this.#showFrame(line);
		else if (!NOISE.test(line)) this.#write(`${line}\n`);
	}

	#showFrame(line: string): void {
		if (!isExternalFrame(line)) this.#write(`${paintError('dim', shortFrame(line))}\n`);
	}
}

/** Parses a log record; `undefined` for any other line. */
function recordOf(line: string): Readonly<Record<string, unknown>> | undefined {
	if (!line.startsWith('{"level":')) return undefined;
	try {
		const record = JSON.parse(line);
		return typeof record.time === 'string' && 'message' in record ? record : undefined;
	} catch {
		return undefined;
	}
}
