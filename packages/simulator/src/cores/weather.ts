import type { CoreWorld } from './world.ts';

/** How networks, disks and processes behave in a run. Shares are probabilities. */
export interface Weather {
	latencyMs: number;
	syncMs: number;
	lostShare: number;
	doubledShare: number;
	/** Messages that take up to `lateMs`, and so arrive in later terms. */
	lateShare: number;
	lateMs: number;
	/** Inputs whose drain waits for further inputs. */
	batchedShare: number;
	/** Syncs during which the power fails. */
	fatalSyncShare: number;
	/** The longest time until a crashed machine restarts. */
	downMs: number;
	/** Whether messages and records pass through their codecs, which is slow. */
	isEncoded: boolean;
}

/** The end of all faults. */
export const FAIR: Readonly<Omit<Weather, 'batchedShare' | 'isEncoded'>> = {
	latencyMs: 1,
	syncMs: 1,
	lostShare: 0,
	doubledShare: 0,
	lateShare: 0,
	lateMs: 0,
	fatalSyncShare: 0,
	downMs: Infinity,
};

export function calmWeather(): Weather {
	return { ...FAIR, batchedShare: 0, isEncoded: true };
}

/** Leaves out some faults in each run, because one fault can hide the effect of another. */
export function drawWeather(world: CoreWorld, timeoutMs: number): Weather {
	return {
		latencyMs: timeoutMs * world.pick([0.005, 0.02, 0.1]),
		syncMs: timeoutMs * world.pick([0.005, 0.05, 0.2]),
		lostShare: world.pick([0, 0.01, 0.05, 0.2]),
		doubledShare: world.pick([0, 0.02, 0.1]),
		lateShare: world.pick([0, 0.01, 0.1]),
		lateMs: timeoutMs * world.pick([1, 4, 15]),
		batchedShare: world.pick([0, 0.1, 0.8]),
		fatalSyncShare: world.pick([0, 0, 0.005, 0.05]),
		downMs: timeoutMs * world.pick([0.01, 1, 5]),
		isEncoded: world.happens(0.05),
	};
}
