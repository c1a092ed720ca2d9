import { hashOf } from '../kernel/chance.ts';
import { type FaultScope, faultScope } from '../kernel/fault-decisions.ts';
import type { Death, Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { diskError } from './disk-error.ts';

/** An operation that a process has issued. */
export interface Operation {
	/** Its number among all operations of the disk. */
	readonly number: number;
}

export interface OperationRequest<T> {
	readonly kind: string;
	/** The path, which goes into the hash of the trace. */
	readonly digest: string;
	readonly durationMs: number;
	/** The operation does not complete before this time. */
	readonly notBeforeMs?: number;
	readonly perform: (operation: Operation) => T;
}

/**
 * The probability of each fault at full weight for one operation, and the description with a path.
 */
const faults = {
	'disk.slow': [0.002, 'the disk stalls on a request for'],
	'disk.read-error': [0.01, 'a read fails of'],
	'disk.bit-rot': [0.01, 'a read gives a flipped bit of'],
	'disk.full': [0.01, 'there is no room for'],
	'disk.sync-failure': [0.01, 'a sync fails of'],
	'disk.power-loss': [0.01, 'the power goes during a sync of'],
} as const;

export type DiskFault = keyof typeof faults;

const slowMsMax = 5_000;
const slowSalt = hashOf('slow disk');
const jitterSalt = hashOf('jitter of a disk');
const deathSalt = hashOf('under way at death'); // Saved seeds depend on this text.

/** The pending operations of a disk, and the faults that strike them. */
export class Operations {
	readonly machine: string;
	readonly #kernel: Kernel;
	readonly #scope: number;
	readonly #faultScope: FaultScope;
	readonly #inFlight = new Map<SimulatedProcess, Map<number, () => void>>();
	/** Processes whose disk belongs to their successors now. */
	readonly #detached = new WeakSet<SimulatedProcess>();
	readonly #fail: (process: SimulatedProcess, how: Death) => void;
	#number = 0;
	#readyMs = 0;

	/** @param fail See `SimulatedDiskOptions`. */
	constructor(
		kernel: Kernel,
		machine: string,
		fail: (process: SimulatedProcess, how: Death) => void,
	) {
		this.#kernel = kernel;
		this.#fail = fail;
		this.machine = machine;
		this.#scope = hashOf(`disk of ${machine}`);
		this.#faultScope = faultScope(machine);
	}

	/** The time at which the disk starts new operations: it may be blocked. */
	get readyMs(): number {
		return Math.max(this.#kernel.nowMs, this.#readyMs);
	}

	/**
	 * Disconnects a process from the disk, which belongs to its successor now. A sync ends the
	 * process; everything else fails.
	 */
	detach(process: SimulatedProcess): void {
		this.#detached.add(process);
	}

	/** Performs an operation after a delay. Never settles if the process dies before. */
	run<T>(process: SimulatedProcess, request: OperationRequest<T>): Promise<T> {
		if (!process.alive) return new Promise(() => {});
		const { kind, digest, notBeforeMs = 0, perform } = request;
		const number = this.#number++;
		const jitter = this.#kernel.chance.draw(this.#scope ^ jitterSalt, number);
		const { nowMs } = this.#kernel;
		const waitMs = this.readyMs - nowMs;
		const delayMs = Math.max(waitMs + request.durationMs * (1 + jitter), notBeforeMs - nowMs);
		if (this.strikes('disk.slow', number, digest)) {
			// Short and long durations are equally likely.
			this.#readyMs = nowMs + slowMsMax * this.draw(slowSalt, number) ** 3;
		}
		const inFlight = this.#inFlight.getOrInsertComputed(process, () => new Map());
		const performed = (): T => {
			if (this.#detached.has(process) && !kind.startsWith('sync')) {
				throw diskError('EIO', { action: kind, path: digest });
			}
			return perform({ number });
		};
		return new Promise<T>((resolve, reject) => {
			inFlight.set(number, () => perform({ number }));
			const finish = (): void => {
				inFlight.delete(number);
				try {
					const result = performed();
					// The operation may have ended the process.
					if (process.alive) resolve(result);
				} catch (error) {
					reject(error);
				}
			};
			this.#kernel.after(delayMs, process, 'disk', digest, finish, () => `${kind} ${digest}`);
		});
	}

	/** Completes some of the pending operations in order, and drops the others. */
	processDied(process: SimulatedProcess): void {
		const inFlight = this.#inFlight.get(process);
		this.#inFlight.delete(process);
		if (inFlight === undefined) return;
		for (const [number, perform] of inFlight) {
			if (this.draw(deathSalt, number) >= 1 / 2) continue;
			try {
				perform();
			} catch {
				// The process that issued it is dead.
			}
		}
	}

	/** Adds written bytes to the hash of the trace. */
	trace(bytes: Uint8Array): void {
		this.#kernel.trace.add(bytes);
	}

	/** Draws a number for a decision, 0 inclusive to 1 exclusive. */
	draw(salt: number, number: number): number {
		return this.#kernel.chance.draw(this.#scope ^ salt, number);
	}

	strikes(fault: DiskFault, number: number, path: string): boolean {
		const [share, words] = faults[fault];
		const text = (): string => `${this.machine}: ${words} ${path}`;
		return this.#kernel.faults.strikes(fault, this.#faultScope, number, share, text);
	}

	/**
	 * Decides whether a sync succeeds. If not, ends the process like the real disk does: the
	 * operating system treats pages that it could not write as clean, so a later sync would wrongly
	 * succeed.
	 */
	syncs(process: SimulatedProcess, number: number, path: string): boolean {
		if (!process.alive) return true;
		if (this.#detached.has(process) || this.strikes('disk.sync-failure', number, path)) {
			this.#fail(process, 'crash');
		} else if (this.strikes('disk.power-loss', number, path)) {
			this.#fail(process, 'power-loss');
		}
		return process.alive;
	}
}
