import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { DiskFile } from '../../host/disk.ts';
import type { Host } from '../../host/host.ts';
import { readWhole, writeWhole } from '../../host/whole-file.ts';
import { crdtLimits } from './limits.ts';
import { isShardState, type ShardState } from './shard.ts';

/** From 2, paths begin with a tenant. */
const FORMAT = 2;
const CHECKSUM_LENGTH = 8;

export interface JournalParts {
	readonly host: Pick<Host, 'disk' | 'crypto'>;
	readonly directory: string;
	readonly service: string;
	/** Returns the current states, which replace the lines of a file that has grown. */
	readonly states: () => readonly ShardState[];
}

/**
 * The file `SERVICE.shared`: a head, then states and differences, each a line of JSON behind its checksum. Lines merge in
 * any order, so a damaged one costs only itself. Concurrent appends share one sync.
 */
export class Journal {
	/** The name under which this instance writes. It lasts as long as the file has all its writes. */
	writer = '';
	readonly #parts: JournalParts;
	readonly #name: string;
	#file: DiskFile | undefined;
	/** The characters that may be appended before the file is rewritten. */
	#room = 0;
	#lines: string[] = [];
	#next: Promise<void> | undefined;
	#last: Promise<void> = Promise.resolve();

	constructor(parts: JournalParts) {
		this.#parts = parts;
		this.#name = `${parts.service}.shared`;
	}

	/** @throws {FlotillaError} `FLOTILLA_DATA_NEWER`, or an error of the disk. */
	async read(): Promise<{ readonly states: readonly ShardState[]; readonly damagedLines: number }> {
		const { host, directory } = this.#parts;
		const text = (await readWhole(host.disk, directory, this.#name)) ?? '';
		const { values, writer } = this.#parse(text, directory);
		const damagedLines = values.filter((value) => value === undefined).length;
		// Others may know the writes of a damaged line, whose dots must not be used again.
		this.writer =
			damagedLines === 0 && writer !== undefined ? writer : hex(host.crypto.randomBytes(6));
		return { states: values.filter(isShardState), damagedLines };
	}

	/** Reads the file of another instance, which may be running. @throws {FlotillaError} Like `read`. */
	async readOther(directory: string): Promise<readonly ShardState[]> {
		const { disk } = this.#parts.host;
		if (!(await disk.list(directory))?.includes(this.#name)) return [];
		const file = await disk.open(`${directory}/${this.#name}`);
		try {
			const bytes = await file.read(0, await file.sizeBytes());
			// If that instance lost a write that this one knows, it would use its dot again.
			await file.sync();
			return this.#parse(new TextDecoder().decode(bytes), directory).values.filter(isShardState);
		} finally {
			await file.close();
		}
	}

	#parse(text: string, directory: string) {
		const values = text
			.split('\n')
			.filter((line) => line !== '')
			.map((line) => this.#decode(line));
		const { format = FORMAT, writer } = (values[0] ?? {}) as { format?: number; writer?: string };
		if (format <= FORMAT) return { values, writer };
		const message = `The file ${directory}/${this.#name} has format ${format}; this version supports up to ${FORMAT}.`;
		throw new FlotillaError('FLOTILLA_DATA_NEWER', message);
	}

	/** Resolves when these and all earlier states are durable. */
	append(states: readonly ShardState[]): Promise<void> {
		for (const state of states) this.#lines.push(this.#encode(state));
		const flush = (): Promise<void> => this.#flush();
		this.#next ??= this.#last.then(flush, flush);
		this.#last = this.#next;
		return this.#next;
	}

	async close(): Promise<void> {
		await this.#last.catch(() => {});
		await this.#file?.close();
	}

	/** Rewrites the file after a start and after a failure: its end may be torn, or only seem to be on the disk. */
	async #flush(): Promise<void> {
		const text = this.#lines.splice(0).join('');
		this.#next = undefined;
		const room = this.#room - text.length;
		this.#room = 0;
		if (this.#file === undefined || room <= 0) return this.#rewrite();
		if (text !== '') {
			await this.#file.append(new TextEncoder().encode(text));
			await this.#file.sync();
		}
		this.#room = room;
	}

	async #rewrite(): Promise<void> {
		const { host, directory, states } = this.#parts;
		const head = { format: FORMAT, writer: this.writer };
		const text = [head, ...states()].map((value) => this.#encode(value)).join('');
		const old = this.#file;
		this.#file = undefined;
		await old?.close();
		await writeWhole(host.disk, directory, this.#name, text, 0o600);
		this.#file = await host.disk.open(`${directory}/${this.#name}`);
		this.#room = Math.max(text.length, crdtLimits.compactionLength);
	}

	#encode(value: unknown): string {
		const json = JSON.stringify(value);
		return `${this.#checksumOf(json)} ${json}\n`;
	}

	#decode(line: string): unknown {
		const json = line.slice(CHECKSUM_LENGTH + 1);
		return line.startsWith(this.#checksumOf(json)) ? JSON.parse(json) : undefined;
	}

	#checksumOf(json: string): string {
		return hex(this.#parts.host.crypto.digest(json).subarray(0, CHECKSUM_LENGTH / 2));
	}
}
