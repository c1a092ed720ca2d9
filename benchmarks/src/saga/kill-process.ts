// Books trips, and prints a line for each step and each correct response. See kill.ts.
import { writeSync } from 'node:fs';
import type { KillOptions } from './kill.ts';
import { steps, type TripsModule } from './trips.ts';

const { system, sagas, lastStep, ...scratch } = JSON.parse(process.argv[2] ?? '') as KillOptions;
const { open } = (await import(system)) as TripsModule;
let taken = 0;

function take(amount: number): number {
	writeSync(1, 'step\n');
	if (++taken === lastStep) process.kill(-process.pid, 'SIGKILL');
	return amount;
}

const trips = await open({ ...scratch, callsServices: true, work: { take, release: () => {} } });
await Promise.all(
	Array.from({ length: sagas }, async (_, amount) => {
		const sum = await trips.book(`trip-${amount}`, { amount, isRejected: false });
		if (sum === steps.length * amount) writeSync(1, 'response\n');
	}),
);
await trips.close();
// The endpoint of Restate cannot be closed.
process.exit(0);
