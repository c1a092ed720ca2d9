import type { Extension } from '@electric-sql/pglite';
import { type Exports, extensionWith, type Imports, type Runtime, viewOf } from '../emscripten.ts';

/** A statement that reads the monotonic clock more often than this is sleeping. Then each read advances the clocks. */
const READS_AWAKE = 100;
const SLEEP_STEP_MS = 10;

const WALL_CLOCK = 0;

/** The member `mem_allocated` of Emscripten's handle of a library. */
const HAS_MEMORY_OFFSET = 8;

/** Replaces the clocks and the random bytes that PGlite takes from the real world. No time passes during a statement. */
export class Sandbox {
	/** The source of `/dev/urandom`. */
	uint32: () => number = () => 1;
	/** The number of libraries that were linked since `reset`. The linker would not notice that a snapshot has removed their data. */
	newLibraries = 0;
	#nowMs = Date.UTC(2020, 0, 1);
	#monotonicReads = 0;
	#runtime: Runtime | undefined;
	#exports: Exports | undefined;
	/** For each library that was opened since `reset`, a function that opens it again. */
	#reopeners: readonly (() => void)[] = [];

	get runtime(): Runtime {
		return this.#runtime as Runtime;
	}

	get exports(): Exports {
		return this.#exports as Exports;
	}

	/** Installs the sandbox in the PGlite that gets it. */
	readonly extension: Extension = extensionWith('sandbox', {
		attach: (runtime, exports) => this.#attach(runtime, exports),
		replace: (imports) => this.#replacementsOf(imports),
	});

	/** Prepares a request that runs at a time, in milliseconds since 1970. */
	beginRequest(nowMs: number): void {
		this.#nowMs = nowMs;
		this.#monotonicReads = 0;
	}

	/** Forgets all that has happened since the state of the snapshot. */
	reset(): void {
		this.newLibraries = 0;
		this.#reopeners = [];
	}

	/**
	 * Returns a function to call after the memory has returned to its current state. The linker knows a library by the
	 * address of its handle, which another one may have had in between.
	 */
	save(): () => void {
		const reopeners = this.#reopeners;
		return () => {
			for (const reopen of reopeners) reopen();
			this.#reopeners = reopeners;
		};
	}

	#attach(runtime: Runtime, exports: Exports): void {
		this.#runtime = runtime;
		this.#exports = exports;
		runtime.FS.unlink('/dev/urandom');
		runtime.FS.createDevice('/dev', 'urandom', () => this.uint32() & 0xff);
	}

	#replacementsOf(imports: Readonly<Imports>): Imports {
		const openLibrary = imports._dlopen_js as (handle: number) => number;
		return {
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
			_dlopen_js: (handle: number) => {
				const result = openLibrary(handle);
				// The libraries of extensions were linked at the start, and get no memory now.
				if (this.runtime.HEAPU8[handle + HAS_MEMORY_OFFSET] === 1) this.newLibraries++;
				if (result) this.#reopeners = [...this.#reopeners, () => openLibrary(handle)];
				return result;
			},
		};
	}

	#monotonicMs(): number {
		if (++this.#monotonicReads > READS_AWAKE) this.#nowMs += SLEEP_STEP_MS;
		return this.#nowMs;
	}
}

export function nanosecondsOf(ms: number): bigint {
	return BigInt(Math.round(ms * 1_000)) * 1_000n;
}
