import { tuned } from '../core/tuning.ts';
import { limits } from '../limits.ts';
import type { LogOptions, Tuning } from './protocol.ts';

const MIB = 1_048_576;

const DEFAULTS: Tuning = {
	electionMs: 500,
	heartbeatMs: 50,
	messageBytes: MIB,
	inFlightBytes: 8 * MIB,
	undecidedBytes: 32 * MIB,
	keptBytes: 8 * MIB,
};

/** Returns the complete tuning. @throws {TypeError} An option is invalid. */
export function checkOptions({ founders, tuning: given }: LogOptions<unknown>): Tuning {
	const { size } = new Set(founders);
	if (size !== founders.length || size === 0 || size >= limits.members || founders.includes('')) {
		throw new TypeError(
			`A group needs 1 to ${limits.members - 1} founders with different names, not [${founders}].`,
		);
	}
	const tuning = tuned(DEFAULTS, given);
	const { heartbeatMs, electionMs } = tuning;
	if (2 * heartbeatMs > electionMs) {
		throw new TypeError(
			`heartbeatMs (${heartbeatMs}) must be at most half of electionMs (${electionMs}).`,
		);
	}
	return tuning;
}
