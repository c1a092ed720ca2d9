// `node busy-process.ts DIRECTORY`: repeats everyday requests and sagas until V8 has optimized their code.
import { join } from 'node:path';
import { open } from '../../../benchmarks/src/saga/flotilla.ts';
import { startShop } from '../counted-shop.ts';

const REPETITIONS = 8_000;
const CALLERS = 16;

const [directory = ''] = process.argv.slice(2);

const work = { take: (amount: number): number => amount + 1, release(): void {} };
const trips = await open({ directory: join(directory, 'trips'), work, callsServices: false });
let booked = 0;
await Promise.all(
	Array.from({ length: CALLERS }, async () => {
		while (booked < REPETITIONS) await trips.book(`${booked++}`, { amount: 1, isRejected: false });
	}),
);
await trips.close();

await using shop = await startShop(directory);
for (let sent = 0; sent < REPETITIONS / 16; sent++)
	for (const request of Object.values(shop.requests)) await request();
