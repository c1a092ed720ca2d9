import type { Extension } from '@electric-sql/pglite';
import { type Exports, type Runtime, viewOf } from './emscripten.ts';

/** The setting `deadlock_timeout`. The server starts that timer when it begins to wait for a lock. */
export const LOCK_TIMER_MS = 1;

/** A statement that reads the monotonic clock more often than this is sleeping. Then each read advances the clocks. */
const READS_AWAKE = 100;
const SLEEP_STEP_MS = 10;

const WALL_CLOCK = 0;
const REAL_TIMER = 0;

/** The member `mem_allocated` of Emscripten's handle of a library. */
const HAS_MEMORY_OFFSET = 8;

type Imports = Record<string, (...parameters: never[]) => unknown>;

/**
 * Replaces all that PGlite takes from the real world: clocks, timers and random bytes. No time passes during a
 * statement. A statement that waits for a lock is cancelled, because the only session could wait forever.
 */
export class Sandbox {
	/** The source of `/dev/urandom`. */
	uint32: () => number = () => 1;
	/** Whether the last request was cancelled in a wait for a lock. */
	wasBlocked = false;
	/** Whether a library was linked since `reset`. The linker would not notice that a snapshot has removed its data. */
	hasNewLibrary = false;
	#nowMs = Date.UTC(2020, 0, 1);
	#monotonicReads = 0;
	#hasTimer = false;
	#runtime: Runtime | undefined;
	#exports: Exports | undefined;

	get runtime(): Runtime {
		return this.#runtime as Runtime;
	}

	get exports(): Exports {
		return this.#exports as Exports;
	}

	/** Installs the sandbox in the PGlite that gets it. */
	readonly extension: Extension = {
		name: 'sandbox',
		setup: async (_, options) => ({
			emscriptenOpts: {
				...options,
				preRun: [...options.preRun, (runtime: Runtime) => this.#attach(runtime)],
				instantiateWasm: (
					imports: { env: Imports },
					done: (instance: { exports: Exports }, module: unknown) => void,
				) => {
					this.#replace(imports.env);
					return options.instantiateWasm(imports, (instance: never, module: unknown) => {
						({ exports: this.#exports } = instance);
						done(instance, module);
					});
				},
			},
		}),
	};

	/** Prepares a request that runs at a time, in milliseconds since 1970. */
	beginRequest(nowMs: number): void {
		this.#nowMs = nowMs;
		this.#monotonicReads = 0;
		this.wasBlocked = false;
		if (!this.#hasTimer) return;
		// The server may not start another timer while it expects a signal. It tolerates one that comes early.
		this.#hasTimer = false;
		this.exports._emscripten_timeout(REAL_TIMER, nowMs);
	}

	/** Forgets all that has happened since the state of the snapshot. */
	reset(): void {
		this.hasNewLibrary = false;
		this.#hasTimer = false;
	}

	#attach(runtime: Runtime): void {
		this.#runtime = runtime;
		runtime.FS.unlink('/dev/urandom');
		runtime.FS.createDevice('/dev', 'urandom', () => this.uint32() & 0xff);
	}

	#replace(imports: Imports): void {
		const openLibrary = imports._dlopen_js as (handle: number) => number;
		const replacements = {
			emscripten_date_now: () => this.#nowMs,
			emscripten_get_now: () => this.#monotonicMs(),
			clock_time_get: (clock: number, _precision: bigint, address: number) => {
				const ms = clock === WALL_CLOCK ? this.#nowMs : this.#monotonicMs();
				viewOf(this.runtime).setBigInt64(address, nanosecondsOf(ms), true);
				return 0;
			},
			random_get: (address: number, size: number) => {
				for (let index = 0; index < size; index++) {
					this.runtime.HEAPU8[address + index] = this.uint32();
				}
				return 0;
			},
			_setitimer_js: (_timer: number, timeoutMs: number) => {
				this.#hasTimer = timeoutMs > 0;
				if (this.#hasTimer && timeoutMs <= LOCK_TIMER_MS) this.#cancel();
				return 0;
			},
			_dlopen_js: (handle: number) => {
				const result = openLibrary(handle);
				// The libraries of extensions were linked at the start, and get no memory now.
				this.hasNewLibrary ||= this.runtime.HEAPU8[handle + HAS_MEMORY_OFFSET] === 1;
				return result;
			},
		};
		for (const [name, replacement] of Object.entries(replacements)) {
			// The dynamic linker reads the signature from a property of the function.
			imports[name] = Object.assign(replacement, imports[name]);
		}
	}

	#monotonicMs(): number {
		if (++this.#monotonicReads > READS_AWAKE) this.#nowMs += SLEEP_STEP_MS;
		return this.#nowMs;
	}

	/** Does what the server's handler of SIGINT does. */
	#cancel(): void {
		const { runtime } = this;
		const memory = viewOf(runtime);
		memory.setInt32(runtime._QueryCancelPending, 1, true);
		memory.setInt32(runtime._InterruptPending, 1, true);
		// The first member of a latch says whether it is set.
		memory.setInt32(memory.getUint32(runtime._MyLatch, true), 1, true);
		this.wasBlocked = true;
	}
}

export function nanosecondsOf(ms: number): bigint {
	return BigInt(Math.round(ms * 1_000)) * 1_000n;
}
