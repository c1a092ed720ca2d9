import assert from 'node:assert/strict';
import type { Subject } from '../harness/subject.ts';
import type { Scratch } from '../load/scratch.ts';

/** The steps of the saga, in their order. In the second variant, each is a service. */
export const steps = ['seat', 'car', 'room'] as const;

/** A trip to book. The saga takes all three steps; if the trip is rejected, it then compensates them. */
export interface Trip {
	readonly amount: number;
	readonly isRejected: boolean;
}

/** The work of the steps, done in this process. */
export interface Work {
	/** Returns the price of a step. */
	take(amount: number): number;
	release(): void;
}

/** A system that runs the saga. */
export interface Trips {
	/** Returns the sum of the three prices; `undefined` if the trip was rejected. A repeated id gets the same result. */
	book(id: string, trip: Trip): Promise<number | undefined>;
	close(): Promise<void>;
}

export interface TripsOptions extends Scratch {
	/** Whether each step calls a service that stores a row, instead of doing the work itself. */
	readonly callsServices: boolean;
	readonly work: Work;
}

/** The exports of a system's module. */
export interface TripsModule {
	open(options: TripsOptions): Promise<Trips>;
}

export async function tripsSubject(
	{ open }: TripsModule,
	options: Omit<TripsOptions, 'work'>,
): Promise<Subject<number | undefined>> {
	let taken = 0;
	let released = 0;
	const work: Work = {
		take: (amount) => {
			taken++;
			return amount + 1;
		},
		release: () => void released++,
	};
	const trips = await open({ ...options, work });
	return {
		operate: (n) => trips.book(`trip-${n}`, { amount: n, isRejected: false }),
		isRight: (n, sum) => sum === 3 * (n + 1),
		handlerRuns: () => taken / steps.length,
		prove: async () => {
			const before = taken;
			const trip = { amount: 7, isRejected: false };
			assert.equal(await trips.book('repeated', trip), 24);
			assert.equal(await trips.book('repeated', trip), 24);
			assert.equal(taken - before, 3, 'a repeated saga runs once');
			assert.equal(await trips.book('rejected', { ...trip, isRejected: true }), undefined);
			assert.equal(released, 3, 'a rejected saga compensates its steps');
		},
		close: () => trips.close(),
	};
}
