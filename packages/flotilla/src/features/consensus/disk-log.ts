import type { DiskFile } from '../../host/disk.ts';
import type { Host } from '../../host/host.ts';
import { readBytes, writeWhole } from '../../host/whole-file.ts';
import { consensusLimits } from './limits.ts';
import { decodeSegment, encodeBatch, type SegmentEnd } from './segment.ts';

/** A directory on the disk of a host. */
export interface Place {
	readonly host: Pick<Host, 'disk' | 'crypto' | 'onState'>;
	readonly directory: string;
}

/** Synced bytes are wrong or missing. Nothing was changed. */
export interface Damage {
	readonly damage: string;
}

/**
 * The records of a core, in files named `log-GENERATION-SEGMENT`. A new generation replaces all earlier
 * ones. Call one method at a time, and only `close` after a failure.
 */
export class DiskLog {
	/** Where the durable records end. A later end sorts after an earlier one, also across restarts. */
	syncedEnd = '';
	readonly #place: Place;
	#generation: number;
	#segment = 0;
	#end: SegmentEnd = { offset: 0, chain: 0n };
	#file: DiskFile | undefined;

	/** Writes a new log, in place of any other. */
	static async create(place: Place, records: readonly Uint8Array[] = []): Promise<void> {
		const log = new DiskLog(place, (await lastGeneration(place)).generation);
		await log.startOver(records);
		await log.close();
	}

	/** Reads all records, cuts a torn end, and makes the rest durable. */
	static async open(
		place: Place,
	): Promise<{ readonly log: DiskLog; readonly records: readonly Uint8Array[] } | Damage> {
		const { disk, crypto } = place.host;
		const { generation, segments } = await lastGeneration(place);
		const log = new DiskLog(place, generation);
		const records: (readonly Uint8Array[])[] = [];
		for (; segments.includes(log.#segment); log.#segment++) {
			const bytes = await readBytes(disk, log.#path);
			const segment = decodeSegment(bytes, log.#end.chain, crypto);
			const isLast = log.#segment === segments.length - 1;
			if (segment.rest === 'damaged' || (segment.rest === 'torn' && !isLast)) {
				return { damage: `${log.#path} is damaged behind byte ${segment.end.offset}` };
			}
			records.push(segment.records);
			log.#end = segment.end;
			if (!isLast) continue;
			if (segment.rest === 'torn') place.host.onState?.('replication.log-torn');
			// The pages of a failed sync look clean, and no later sync writes them (Rebello and others,
			// "Can Applications Recover from fsync Failures?", 2020). So even a whole segment is copied.
			await log.#writeSegment(bytes.subarray(0, segment.end.offset));
			return { log, records: records.flat() };
		}
		return { damage: `${log.#path} is missing` };
	}

	private constructor(place: Place, generation: number) {
		this.#place = place;
		this.#generation = generation;
	}

	/** Resolves when the records are durable. A crash keeps all of them or none. */
	async append(records: readonly Uint8Array[]): Promise<void> {
		if (this.#end.offset >= consensusLimits.logSegmentBytes) {
			this.#segment++;
			return this.#writeSegment(this.#encode(records, { ...this.#end, offset: 0 }));
		}
		this.#file ??= await this.#place.host.disk.open(this.#path);
		await this.#file.append(this.#encode(records, this.#end));
		await this.#file.sync();
		this.#synced();
	}

	/** Replaces all records. A crash keeps the old ones or the new ones. */
	async startOver(records: readonly Uint8Array[]): Promise<void> {
		const { host, directory } = this.#place;
		this.#generation++;
		this.#segment = 0;
		await this.#writeSegment(this.#encode(records, { offset: 0, chain: 0n }));
		for (const name of (await host.disk.list(directory)) ?? []) {
			if (name.startsWith('log-') && name !== this.#name)
				await host.disk.remove(`${directory}/${name}`);
		}
	}

	async close(): Promise<void> {
		await this.#file?.close();
		this.#file = undefined;
	}

	get #name(): string {
		return `log-${this.#generation}-${this.#segment}`;
	}

	get #path(): string {
		return `${this.#place.directory}/${this.#name}`;
	}

	#encode(records: readonly Uint8Array[], at: SegmentEnd): Uint8Array {
		const { bytes, end } = encodeBatch(records, { ...at, crypto: this.#place.host.crypto });
		this.#end = end;
		return bytes;
	}

	async #writeSegment(bytes: Uint8Array): Promise<void> {
		await this.close();
		await writeWhole(this.#place.host.disk, this.#place.directory, this.#name, bytes, 0o600);
		this.#synced();
	}

	#synced(): void {
		const numbers = [this.#generation, this.#segment, this.#end.offset];
		this.syncedEnd = numbers.map((number) => number.toString(36).padStart(6, '0')).join('');
	}
}

async function lastGeneration({ host, directory }: Place) {
	const files = ((await host.disk.list(directory)) ?? []).flatMap((name) => {
		const match = /^log-(\d+)-(\d+)$/.exec(name);
		return match === null ? [] : [{ generation: Number(match[1]), segment: Number(match[2]) }];
	});
	const generation = Math.max(0, ...files.map((file) => file.generation));
	const last = files.filter((file) => file.generation === generation);
	return { generation, segments: last.map((file) => file.segment) };
}
