import { FlotillaError } from 'flotilla';
import type { DiskFile } from 'flotilla/engine';
import { hashOf } from '../kernel/chance.ts';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import { diskError } from './disk-error.ts';
import type { DiskFault, Operation, Operations } from './operations.ts';
import type { StoredFile } from './stored-file.ts';

const accessMs = 0.02;
const syncMs = 0.5;
/** 1 GB/s. */
const bytesPerMs = 1_000_000;
/** The smallest step of virtual time. Changes of one file happen one after another. */
const stepMs = 0.001;

const tornSalt = hashOf('torn append');
const rotSalt = hashOf('flipped bit');

export interface SimulatedDiskFileOptions {
	readonly path: string;
	readonly file: StoredFile;
	readonly process: SimulatedProcess;
	readonly operations: Operations;
}

/** An open file. Failures are permanent, as with the real one. */
export class SimulatedDiskFile implements DiskFile {
	readonly path: string;
	readonly #file: StoredFile;
	readonly #process: SimulatedProcess;
	readonly #operations: Operations;
	#lastChangeMs = 0;
	#torn: FlotillaError | undefined;
	#closed: Promise<void> | undefined;

	constructor({ path, file, process, operations }: SimulatedDiskFileOptions) {
		this.path = path;
		this.#file = file;
		this.#process = process;
		this.#operations = operations;
	}

	sizeBytes(): Promise<number> {
		return this.#run('size', accessMs, () => this.#file.current.sizeBytes);
	}

	read(offset: number, length: number): Promise<Uint8Array> {
		return this.#run('read', accessMs + length / bytesPerMs, ({ number }) => {
			if (this.#strikes('disk.read-error', number)) {
				throw diskError('EIO', { action: 'read', path: this.path, effect: 'none' });
			}
			const bytes = this.#file.current.read(offset, length);
			if (bytes.length > 0 && this.#strikes('disk.bit-rot', number)) {
				const bit = Math.floor(this.#operations.draw(rotSalt, number) * bytes.length * 8);
				bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
			}
			return bytes;
		});
	}

	append(bytes: Uint8Array): Promise<void> {
		return this.#change('append', accessMs + bytes.length / bytesPerMs, ({ number }) => {
			if (this.#torn !== undefined) throw this.#torn;
			this.#operations.trace(bytes);
			if (this.#strikes('disk.full', number)) {
				const written = Math.floor(bytes.length * this.#operations.draw(tornSalt, number));
				this.#file.append(bytes.slice(0, written), number);
				this.#torn = diskError('ENOSPC', { action: 'append to', path: this.path });
				throw this.#torn;
			}
			this.#file.append(bytes.slice(), number);
		});
	}

	/** Covers all earlier changes, and no later ones. A failure ends the process. */
	sync(): Promise<void> {
		return this.#run(
			'sync',
			syncMs,
			({ number }) => {
				if (this.#operations.syncs(this.#process, number, this.path)) this.#file.sync(number);
				else this.#file.failSync(number);
			},
			this.#lastChangeMs + stepMs,
		);
	}

	close(): Promise<void> {
		if (this.#closed === undefined) {
			this.#closed = this.#operations.run(this.#process, {
				kind: 'close',
				digest: this.path,
				durationMs: accessMs,
				notBeforeMs: this.#lastChangeMs + stepMs,
				perform: () => {},
			});
		}
		return this.#closed;
	}

	/**
	 * Applies a change. Changes take effect in the order in which they were issued, even without
	 * `await`.
	 */
	#change(
		kind: string,
		durationMs: number,
		perform: (operation: Operation) => void,
	): Promise<void> {
		const notBeforeMs = this.#lastChangeMs + stepMs;
		// Longer than any jitter, so that the next change certainly comes later.
		this.#lastChangeMs = Math.max(notBeforeMs, this.#operations.readyMs + durationMs * 2 + stepMs);
		return this.#run(kind, durationMs, perform, notBeforeMs);
	}

	#run<T>(
		kind: string,
		durationMs: number,
		perform: (operation: Operation) => T,
		notBeforeMs = 0,
	): Promise<T> {
		if (this.#closed !== undefined && this.#process.alive) {
			const message = `${this.path} was closed.`;
			const details = { path: this.path };
			return Promise.reject(
				new FlotillaError('FLOTILLA_DISK_FAILED', message, { effect: 'none', details }),
			);
		}
		const request = { kind, digest: this.path, durationMs, notBeforeMs, perform };
		return this.#operations.run(this.#process, request);
	}

	#strikes(fault: DiskFault, number: number): boolean {
		return this.#operations.strikes(fault, number, this.path);
	}
}
