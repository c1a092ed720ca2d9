import { viewOf } from '../emscripten.ts';
import { nanosecondsOf, type Sandbox } from './sandbox.ts';

/** The first half of the state of `random()` after `setseed(0)`: the first number of SplitMix64. */
const STATE_OF_SEED_0 = 0xe220_a839_7b1d_cdafn;
const STATE_BYTES = 16;

/** A time that no other variable holds. */
const MARKED_MS = 1_234_567_890_123;

/**
 * Finds the variables in which the server keeps state between calls of `random()`, `array_shuffle()` and `uuidv7()`. Two
 * are private, so it looks for values that it has made them take.
 *
 * @param run Runs SQL at a time.
 * @returns A function that gives them a new state from the sandbox's randomness.
 */
export function findGenerators(
	sandbox: Sandbox,
	run: (sql: string, nowMs: number) => void,
): () => void {
	const { runtime } = sandbox;
	run('select setseed(0), uuidv7()', MARKED_MS);
	const states = [addressOf(sandbox, STATE_OF_SEED_0), runtime._pg_global_prng_state];
	const lastUuidTime = addressOf(sandbox, nanosecondsOf(MARKED_MS));
	return () => {
		const memory = viewOf(runtime);
		for (const address of states) {
			for (let offset = 0; offset < STATE_BYTES; offset += 4) {
				memory.setUint32(address + offset, sandbox.uint32(), true);
			}
		}
		memory.setBigInt64(lastUuidTime, 0n, true);
	};
}

/** Static variables lie below the stack and the heap, so the first match is the variable and no copy. */
function addressOf({ runtime }: Sandbox, value: bigint): number {
	const pattern = new Uint8Array(BigUint64Array.of(value).buffer);
	const address = Buffer.from(runtime.HEAPU8.buffer, 0, runtime.stackSave()).indexOf(pattern);
	if (address >= 0) return address;
	throw new Error('This build of PGlite cannot be simulated: a random generator was not found.');
}
