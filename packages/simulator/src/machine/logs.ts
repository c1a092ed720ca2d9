import type { LogRecord, LogSink } from 'flotilla/engine';
import { Latest } from '../kernel/collections.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';

/** A log record with its machine and time. */
export interface SimulatedLogRecord extends LogRecord {
	/** The virtual time of the world. */
	readonly atMs: number;
	readonly machine: string;
}

/** The last log records of all machines. */
export class LogBook {
	/** Takes each record. It must not take part in the run. */
	onRecord: ((record: SimulatedLogRecord) => void) | undefined;
	readonly #kernel: Kernel;
	readonly #records: Latest<SimulatedLogRecord>;
	#count = 0;

	/** @param limit How many records to keep. */
	constructor(kernel: Kernel, limit: number) {
		this.#kernel = kernel;
		this.#records = new Latest(limit);
	}

	/** The number of records so far, including dropped ones. */
	get count(): number {
		return this.#count;
	}

	get records(): readonly SimulatedLogRecord[] {
		return this.#records.items;
	}

	sinkOf(process: SimulatedProcess): LogSink {
		const { machine } = process;
		return {
			write: (record) => {
				const { level, message, fields } = record;
				this.#count++;
				this.#kernel.note(machine, 'log', message, () => lineOf(record));
				const { nowMs: atMs } = this.#kernel;
				const kept = { atMs, machine, timeMs: record.timeMs, level, message, fields };
				this.#records.add(kept);
				this.onRecord?.(kept);
			},
			flush: () => Promise.resolve(),
		};
	}
}

function lineOf({ level, message, fields }: LogRecord): string {
	const rest = Object.entries(fields)
		.filter(([name]) => name !== 'trace_id' && name !== 'span_id')
		.map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`);
	return [level, message, ...rest].join(' ');
}
