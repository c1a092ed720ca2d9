import { isatty } from 'node:tty';
import sonicBoom, { type SonicBoom } from 'sonic-boom';
import type { LogLevel, LogRecord, LogSink } from '../host/logs.ts';
import { holdEnd, releaseEnd } from './end-process.ts';
import { jsonLine } from './json-line.ts';
import { nodeLimits } from './limits.ts';
import { readableLine } from './log-line.ts';
import { shortenRecord } from './shorten-record.ts';

/** The names that every line begins with. A field with the same name would appear twice. */
const reserved = ['level', 'time', 'message'] as const;

const rank: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

export interface NodeLogsOptions {
	/**
	 * The file for the lines. Default: 2, standard error. It must stay open until the process
	 * ends.
	 */
	readonly fileDescriptor?: number | undefined;
	/** The lowest level that is logged. Default: `info`. */
	readonly level?: LogLevel | undefined;
}

/**
 * One JSON object a line: `level`, `time` (RFC 3339), `message`, then the fields. On a
 * terminal, the same in readable lines.
 * Writing happens beside the event loop, and the rest at the exit of the process.
 */
export class NodeLogs implements LogSink {
	readonly #rank: number;
	readonly #destination: SonicBoom;
	/** Whether the log goes to a terminal, where people read it. */
	readonly #isTerminal: boolean;
	#unwrittenBytes = 0;
	#dropped = 0;
	#broken = false;
	/** Whether the reader has closed its pipe, which is final. */
	#isPipeClosed = false;
	/** Whether a flush timed out and nothing has been written since. */
	#stalled = false;
	readonly #flushes = new Set<() => void>();

	constructor({ fileDescriptor = 2, level = 'info' }: NodeLogsOptions = {}) {
		this.#rank = rank[level];
		this.#isTerminal = isatty(fileDescriptor);
		this.#destination = new sonicBoom.SonicBoom({ fd: fileDescriptor, sync: false });
		this.#destination.on('write', (bytes: number) => this.#onWritten(bytes));
		this.#destination.on('error', (error: NodeJS.ErrnoException) => this.#onBroken(error));
	}

	write(record: LogRecord): void {
		if (rank[record.level] < this.#rank || this.#isPipeClosed) return;
		try {
			this.#send({ ...record, fields: renamed(record.fields) });
		} catch {
			// Reading a field threw an error. Log the message without the fields.
			this.#send({ ...record, fields: { fields_unreadable: true } });
		}
	}

	/** Blocks until the rest is written. For the exit of the process, when the event loop has ended. */
	flushSync(): void {
		this.#destination.flushSync();
	}

	flush(): Promise<void> {
		// A closed or blocked reader will not take the rest. Waiting for it would delay the shutdown.
		const isOver = this.#unwrittenBytes === 0 || this.#broken || this.#stalled;
		if (isOver) return Promise.resolve();
		return new Promise((resolve) => {
			const end = (): void => {
				clearTimeout(timer);
				resolve();
			};
			const timer = setTimeout(() => {
				this.#stalled = true;
				this.#flushes.delete(end);
				resolve();
			}, nodeLimits.logFlushTimeoutMs);
			this.#flushes.add(end);
		});
	}

	#send(record: LogRecord): void {
		const { level, message, fields } = record;
		const time = timestamp(record.timeMs);
		const line = jsonLine({ level, time, message }, fields);
		// JSON escapes the other control characters. These could steer a terminal that shows the log.
		let text = line.replaceAll(/[\u007f-\u009f]/g, escaped);
		let bytes = Buffer.byteLength(text);
		if (bytes > nodeLimits.logLineBytes) text = shortenRecord(record, time, bytes);
		if (this.#isTerminal) text = `${readableLine(JSON.parse(text))}\n`;
		bytes = Buffer.byteLength(text);
		if (this.#unwrittenBytes + bytes > nodeLimits.logBufferBytes) {
			this.#dropped += 1;
			return;
		}
		this.#destination.write(text);
		this.#unwrittenBytes += bytes;
		if (!this.#broken) holdEnd(this);
	}

	#onWritten(bytes: number): void {
		this.#broken = false;
		this.#stalled = false;
		this.#unwrittenBytes = Math.max(0, this.#unwrittenBytes - bytes);
		if (this.#dropped > 0 && this.#unwrittenBytes < nodeLimits.logBufferBytes / 2)
			this.#reportDropped();
		if (this.#unwrittenBytes === 0) {
			releaseEnd(this);
			this.#endFlushes();
		}
	}

	#reportDropped(): void {
		const dropped = this.#dropped;
		this.#dropped = 0;
		this.write({
			timeMs: Date.now(),
			level: 'warn',
			message: 'Log records were dropped: the reader of the log is too slow.',
			fields: { dropped },
		});
	}

	#onBroken({ code }: NodeJS.ErrnoException): void {
		this.#isPipeClosed = code === 'EPIPE';
		this.#broken = true;
		releaseEnd(this);
		this.#endFlushes();
	}

	#endFlushes(): void {
		for (const end of this.#flushes) end();
		this.#flushes.clear();
	}
}

function escaped(character: string): string {
	return `\\u00${character.charCodeAt(0).toString(16)}`;
}

/** Moves fields with a reserved name to `fields.NAME`. */
function renamed(fields: LogRecord['fields']): LogRecord['fields'] {
	if (!reserved.some((name) => Object.hasOwn(fields, name))) return fields;
	return Object.fromEntries(
		Object.entries(fields).map(([name, value]) =>
			reserved.some((one) => one === name) ? [`fields.${name}`, value] : [name, value],
		),
	);
}

function timestamp(timeMs = Number.NaN): string {
	const date = new Date(timeMs);
	return Number.isNaN(date.getTime()) ? 'invalid' : date.toISOString();
}
