import { dirname, resolve } from 'node:path';
import { FlotillaError } from 'flotilla';
import type { Disk, DiskFile, DiskLock } from 'flotilla/engine';
import { hashOf } from '../kernel/chance.ts';
import type { Death, Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { diskError } from './disk-error.ts';
import { Names } from './names.ts';
import { type Operation, Operations } from './operations.ts';
import { SimulatedDiskFile } from './simulated-disk-file.ts';
import { type Fate, StoredFile } from './stored-file.ts';

export interface SimulatedDiskOptions {
	readonly kernel: Kernel;
	/** The name of the machine. */
	readonly machine: string;
	/** Ends a process after a failed sync, or causes a power loss of its machine. */
	readonly fail: (process: SimulatedProcess, how: Death) => void;
}

const fateSalt = hashOf('fate of an unsynced change');
const namesSalt = hashOf('fate of unsynced names');

/**
 * The disk of a machine, which outlives its processes. A crash of a process keeps all completed
 * operations. In a power loss, each unsynced change is lost, partially written or kept at random,
 * and unsynced changes of names are lost from some point on.
 */
export class SimulatedDisk {
	readonly #kernel: Kernel;
	readonly #machine: string;
	readonly #names = new Names();
	readonly #locks = new Map<string, SimulatedProcess>();
	readonly #operations: Operations;
	#files = 0;
	#powerLosses = 0;

	constructor({ kernel, machine, fail }: SimulatedDiskOptions) {
		this.#kernel = kernel;
		this.#machine = machine;
		this.#operations = new Operations(kernel, machine, fail);
	}

	/** Returns the disk for a process. */
	of(process: SimulatedProcess): Disk {
		return new ProcessDisk({
			process,
			names: this.#names,
			locks: this.#locks,
			operations: this.#operations,
			makeFile: () => new StoredFile(this.#files++),
		});
	}

	/** Adds a durable file before the first process starts. */
	put(path: string, bytes: Uint8Array): void {
		const file = new StoredFile(this.#files++);
		file.append(bytes, 0);
		file.sync(1);
		this.#names.makeDirectory(dirname(path));
		this.#names.create(path, file);
		this.#names.sync(dirname(path));
	}

	/**
	 * Completes some pending operations at random, and releases the locks of the process. Without a
	 * process, only the power is lost.
	 */
	processDied(process: SimulatedProcess | undefined, how: Death): void {
		if (process !== undefined) this.#operations.processDied(process);
		for (const [path, holder] of this.#locks) if (holder === process) this.#locks.delete(path);
		if (how === 'power-loss') this.#losePower();
	}

	/**
	 * Transfers the disk to the successor of a process that continues to run. The unsynced writes
	 * were in the memory of the old computer and are lost. From now on, reads and writes of the old
	 * process fail, and a sync ends it.
	 */
	detach(process: SimulatedProcess): void {
		this.processDied(process, 'power-loss');
		this.#operations.detach(process);
	}

	#losePower(): void {
		const { chance } = this.#kernel;
		const time = this.#powerLosses++;
		for (const file of this.#names.files()) {
			const scope = hashOf(`${this.#machine} ${file.id} ${time}`);
			file.losePower((number) => fateOf(chance.draw(scope ^ fateSalt, number)));
		}
		this.#names.losePower(chance.draw(hashOf(this.#machine) ^ namesSalt, time));
		this.#kernel.note(
			this.#machine,
			'disk',
			time,
			() => 'what was not synced is lost, torn or kept',
		);
	}
}

function fateOf(draw: number): Fate {
	if (draw < 1 / 3) return 'whole';
	if (draw < 2 / 3) return 'lost';
	return { share: draw * 3 - 2 };
}

interface ProcessDiskOptions {
	readonly process: SimulatedProcess;
	readonly names: Names;
	readonly locks: Map<string, SimulatedProcess>;
	readonly operations: Operations;
	readonly makeFile: () => StoredFile;
}

/** The durations of operations on names, and of a sync. */
const nameMs = 0.05;
const syncMs = 0.5;

class ProcessDisk implements Disk {
	readonly #options: ProcessDiskOptions;

	constructor(options: ProcessDiskOptions) {
		this.#options = options;
	}

	open(path: string, { create = false } = {}): Promise<DiskFile> {
		const { names, operations, process, makeFile } = this.#options;
		const name = resolve(path);
		const attempt = { action: 'open', path, effect: 'none' } as const;
		return this.#run('open', name, nameMs, () => {
			if (names.isDirectory(name)) throw diskError('EISDIR', attempt);
			let file = names.file(name);
			if (file === undefined) {
				if (!create) throw diskError('ENOENT', attempt);
				this.#needDirectoryOf(name, attempt);
				file = makeFile();
				names.create(name, file);
			}
			return new SimulatedDiskFile({ path, file, process, operations });
		});
	}

	rename(from: string, to: string): Promise<void> {
		const { names } = this.#options;
		const attempt = { action: `rename to ${to}`, path: from };
		return this.#run('rename', `${from} ${to}`, nameMs, () => {
			const [source, target] = [resolve(from), resolve(to)];
			if (names.file(source) === undefined) throw diskError('ENOENT', attempt);
			if (names.isDirectory(target)) throw diskError('EISDIR', attempt);
			this.#needDirectoryOf(target, attempt);
			names.rename(source, target);
		});
	}

	remove(path: string): Promise<void> {
		const { names } = this.#options;
		const name = resolve(path);
		return this.#run('remove', name, nameMs, () => {
			if (names.isDirectory(name)) throw diskError('EISDIR', { action: 'remove', path });
			if (names.file(name) !== undefined) names.remove(name);
		});
	}

	makeDirectory(path: string): Promise<void> {
		const { names } = this.#options;
		const attempt = { action: 'create the directory', path, effect: 'none' } as const;
		return this.#run('make directory', path, syncMs, () => {
			for (const directory of upwards(resolve(path))) {
				if (names.file(directory) !== undefined) throw diskError('ENOTDIR', attempt);
			}
			for (const directory of upwards(resolve(path))) names.makeDirectory(directory);
		});
	}

	/** A simulated machine has one user. */
	async protectDirectory(): Promise<void> {}

	list(path: string): Promise<readonly string[] | undefined> {
		const { names } = this.#options;
		const name = resolve(path);
		return this.#run('list', name, nameMs, () => {
			if (names.file(name) !== undefined) {
				throw diskError('ENOTDIR', { action: 'list', path, effect: 'none' });
			}
			return names.isDirectory(name) ? names.list(name) : undefined;
		});
	}

	fileId(path: string): Promise<string> {
		const name = resolve(path);
		return this.#run('inspect', name, nameMs, () => {
			const file = this.#options.names.file(name);
			if (file === undefined)
				throw diskError('ENOENT', { action: 'inspect', path, effect: 'none' });
			return `${file.id}`;
		});
	}

	syncDirectory(path: string): Promise<void> {
		const { names, operations, process } = this.#options;
		const name = resolve(path);
		return this.#run('sync directory', name, syncMs, ({ number }) => {
			const attempt = { action: 'sync', path };
			if (names.file(name) !== undefined) throw diskError('ENOTDIR', attempt);
			if (!names.isDirectory(name)) throw diskError('ENOENT', attempt);
			if (operations.syncs(process, number, path)) names.sync(name);
		});
	}

	lock(path: string): Promise<DiskLock> {
		const { names, locks, process, makeFile } = this.#options;
		const name = resolve(path);
		const attempt = { action: 'lock', path, effect: 'none' } as const;
		return this.#run('lock', name, nameMs, () => {
			if (names.isDirectory(name)) throw diskError('EISDIR', attempt);
			if (locks.has(name)) {
				throw new FlotillaError('FLOTILLA_LOCKED', `${path} is locked by another process.`, {
					details: { path },
				});
			}
			this.#needDirectoryOf(name, attempt);
			if (names.file(name) === undefined) names.create(name, makeFile());
			// The process may have died in the meantime. Then the lock stays free.
			if (process.alive) locks.set(name, process);
			let held = true;
			const release = (): Promise<void> =>
				this.#run('unlock', name, nameMs, () => {
					if (held) locks.delete(name);
					held = false;
				});
			return { release };
		});
	}

	#needDirectoryOf(name: string, attempt: Parameters<typeof diskError>[1]): void {
		if (!this.#options.names.isDirectory(dirname(name))) throw diskError('ENOENT', attempt);
	}

	#run<T>(
		kind: string,
		digest: string,
		durationMs: number,
		perform: (operation: Operation) => T,
	): Promise<T> {
		const { operations, process } = this.#options;
		return operations.run(process, { kind, digest, durationMs, perform });
	}
}

/** Returns a directory and all its ancestors. */
function upwards(path: string): string[] {
	const above = dirname(path);
	return above === path ? [path] : [path, ...upwards(above)];
}
