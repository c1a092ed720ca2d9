import { checkRange } from '../contract/compile-operations.ts';
import type { LaneOptions } from '../contract/definition.ts';
import { throwInvalidContract } from '../contract/invalid-contract.ts';
import { limitTable } from '../limits.ts';

/**
 * Rejects options with which a lane cannot run jobs.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function checkLane(address: string, lane: LaneOptions): void {
	const { concurrency, concurrencyPerGroup, perSecond, fair = true } = lane;
	for (const [name, value] of Object.entries({ concurrency, concurrencyPerGroup })) {
		if (value !== undefined) checkRange(address, name, value, 1, limitTable.jobConcurrency.max);
	}
	if (perSecond !== undefined) checkRange(address, 'perSecond', perSecond, 0.001, 1_000, false);
	if (typeof fair !== 'boolean') {
		throwInvalidContract(`${address} is invalid: fair must be true or false.`);
	}
}
