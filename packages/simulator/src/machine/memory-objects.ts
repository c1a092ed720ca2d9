import type { Clock, ObjectStore } from 'flotilla/engine';

/** Long enough for other calls and for a crash to come between a row and its object. */
const LATENCY_MS = 2;

/** The bytes of all buckets. Like a store on another machine, it outlives the processes, which all share it. */
export class MemoryObjects {
	readonly #objects = new Map<string, Buffer>();
	readonly #keepsRemoved: boolean;

	/** @param keepsRemoved For the oracles, which go back to earlier states of the databases. */
	constructor(keepsRemoved: boolean) {
		this.#keepsRemoved = keepsRemoved;
	}

	/** The store as the process with this clock reaches it. */
	of(clock: Clock): ObjectStore {
		const objects = this.#objects;
		const travel = async (): Promise<void> => {
			if (!this.#keepsRemoved)
				await new Promise<void>((resolve) => clock.setTimer(LATENCY_MS, resolve));
		};
		return {
			async write(path, { bytes, offset }) {
				await travel();
				const before = (objects.get(path) ?? Buffer.alloc(0)).subarray(0, offset);
				objects.set(path, Buffer.concat([before, bytes]));
				await travel();
				return '';
			},
			async read(path, offset, length) {
				await travel();
				const bytes = objects.get(path)?.subarray(offset, offset + length);
				return bytes && [new Uint8Array(bytes)];
			},
			remove: async (path) => {
				await travel();
				if (!this.#keepsRemoved) objects.delete(path);
			},
		};
	}
}
