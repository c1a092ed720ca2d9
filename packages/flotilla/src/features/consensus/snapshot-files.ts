import type { Piece, PieceRequest, Position, Snapshot } from '@flotilla/protocols';
import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { DiskFile } from '../../host/disk.ts';
import { joined } from './bytes.ts';
import type { Place } from './disk-log.ts';

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** A part of the format: a digest is the index of its snapshot, and a hash of the hashes of its blocks. */
const blockBytes = 1_048_576;

/** The snapshots of a member, in files named `snapshot-INDEX-HASH`. None is ever in memory as a whole. */
export class SnapshotFiles {
	readonly #host: Place['host'];
	readonly #directory: string;
	#fetchingIndex = 0;

	constructor({ host, directory }: Place) {
		this.#host = host;
		this.#directory = directory;
	}

	/** Stores a snapshot of this member durably. One at a time. */
	async write(position: Position, chunks: Chunks): Promise<Snapshot> {
		const hashes: string[] = [];
		let sizeBytes = 0;
		await this.#remove('taking');
		try {
			await this.#with('taking', async (file) => {
				for await (const block of blocksOf(chunks)) {
					hashes.push(this.#hash(block));
					sizeBytes += block.length;
					await file.append(block);
				}
			});
		} catch (error) {
			// The log needs the room.
			await this.#remove('taking');
			throw error;
		}
		const digest = this.#digest(position, hashes);
		await this.#publish('taking', digest);
		return { position, sizeBytes, digest };
	}

	/** Stores a piece from another member. Returns whether the snapshot is complete, intact and durable. */
	async store({ snapshot, offset, bytes }: Piece): Promise<boolean> {
		this.#fetchingIndex = snapshot.position.index;
		if (offset === 0) await this.#remove('fetching');
		await this.#with('fetching', (file) => file.append(bytes));
		if (offset + bytes.length < snapshot.sizeBytes) return false;
		if ((await this.#verifiedHashes(snapshot, 'fetching')) === undefined) return false;
		await this.#publish('fetching', snapshot.digest);
		return true;
	}

	load({ digest, offset, sizeBytes }: Omit<PieceRequest, 'to'>): Promise<Uint8Array> {
		return this.#with(digest, (file) => file.read(offset, sizeBytes));
	}

	async isIntact(snapshot: Snapshot): Promise<boolean> {
		const names = await this.#host.disk.list(this.#directory);
		if (!names?.includes(`snapshot-${snapshot.digest}`)) return false;
		return (await this.#verifiedHashes(snapshot)) !== undefined;
	}

	/** Yields only verified bytes. @throws {FlotillaError} `FLOTILLA_DISK_FAILED` */
	async *read(snapshot: Snapshot): AsyncIterable<Uint8Array> {
		const { digest } = snapshot;
		const damaged = (): never => {
			throw new FlotillaError('FLOTILLA_DISK_FAILED', `${this.#path(digest)} is damaged.`);
		};
		const hashes = (await this.#verifiedHashes(snapshot)) ?? damaged();
		for (const [number, hash] of hashes.entries()) {
			const block = await this.#block(snapshot, number);
			yield this.#hash(block) === hash ? block : damaged();
		}
	}

	/** Also removes an unfinished transfer, which may hold erased data. Do not call it during `store`. */
	async removeBefore(index: number): Promise<void> {
		if (this.#fetchingIndex <= index) await this.#remove('fetching');
		for (const name of (await this.#host.disk.list(this.#directory)) ?? []) {
			const match = /^snapshot-((\d+)-\w+)$/.exec(name);
			if (match !== null && Number(match[2]) < index) await this.#remove(match[1] as string);
		}
	}

	async #verifiedHashes(snapshot: Snapshot, name = snapshot.digest) {
		const hashes: string[] = [];
		while (hashes.length * blockBytes < snapshot.sizeBytes) {
			hashes.push(this.#hash(await this.#block({ ...snapshot, digest: name }, hashes.length)));
		}
		return this.#digest(snapshot.position, hashes) === snapshot.digest ? hashes : undefined;
	}

	#block({ digest, sizeBytes }: Snapshot, number: number): Promise<Uint8Array> {
		const offset = number * blockBytes;
		return this.load({ digest, offset, sizeBytes: Math.min(blockBytes, sizeBytes - offset) });
	}

	async #publish(name: string, digest: string): Promise<void> {
		await this.#with(name, (file) => file.sync());
		await this.#host.disk.rename(this.#path(name), this.#path(digest));
		await this.#host.disk.syncDirectory(this.#directory);
	}

	async #with<T>(name: string, use: (file: DiskFile) => Promise<T>): Promise<T> {
		const create = name === 'taking' || name === 'fetching';
		const file = await this.#host.disk.open(this.#path(name), { create, mode: 0o600 });
		return use(file).finally(() => file.close());
	}

	#remove(name: string): Promise<void> {
		return this.#host.disk.remove(this.#path(name));
	}

	#path(name: string): string {
		return `${this.#directory}/snapshot-${name}`;
	}

	#digest({ index }: Position, hashes: readonly string[]): string {
		return `${index}-${this.#hash(hashes.join(''))}`;
	}

	#hash(data: Uint8Array | string): string {
		return hex(this.#host.crypto.digest(data).subarray(0, 16));
	}
}

async function* blocksOf(chunks: Chunks): AsyncIterable<Uint8Array> {
	const parts: Uint8Array[] = [];
	let roomBytes = blockBytes;
	for await (let chunk of chunks) {
		for (; chunk.length >= roomBytes; roomBytes = blockBytes) {
			yield joined([...parts.splice(0), chunk.subarray(0, roomBytes)]);
			chunk = chunk.subarray(roomBytes);
		}
		parts.push(chunk);
		roomBytes -= chunk.length;
	}
	if (roomBytes < blockBytes) yield joined(parts);
}
