import { flotilla, pathOf, report, serve } from './commands.ts';
import { BLOCK_MS } from './hashing-app.ts';

/** Keeps one instance about 40 % busy. */
const RATE = 400 / BLOCK_MS;

/**
 * Doubles the load on `flotilla up`, and waits for the second instance.
 *
 * @param isShort Whether to leave out the five calm minutes after which it goes again.
 */
export async function autoscaling(isShort: boolean): Promise<void> {
	await using up = await serve('up', pathOf('hashing-app.ts'), '--instances', 'hashes=1..2');
	const decidedAtMs: number[] = [];
	up.log.on('line', (line) => line.includes(' scales from ') && decidedAtMs.push(Date.now()));
	const load = (rate: number, seconds: number) =>
		flotilla<{ readonly requests: number; readonly failed: number }>([
			'load',
			'hashes.block',
			'--url',
			up.url,
			'--rate',
			`${rate}`,
			'--for',
			`${seconds}s`,
		]);
	await load(RATE, 15);
	const doubledAtMs = Date.now();
	const { failed } = await load(2 * RATE, 30);
	const decidedAfterMs = (decidedAtMs[0] ?? Number.NaN) - doubledAtMs;
	const second = await flotilla<{ readonly startedAtMs: number }>([
		'status',
		'--data',
		`${up.data}/hashes-2`,
	]);
	const startedAfterMs = second.startedAtMs - doubledAtMs;
	report(
		{ way: 'up', decidedAfterMs, startedAfterMs, failed },
		decidedAfterMs > 0 && startedAfterMs <= 30_000 && failed === 0,
	);
	if (isShort) return;
	const calm = await load(RATE / 2, 330);
	const hasShrunk = decidedAtMs.length === 2;
	report(
		{ way: 'down', hasShrunk, calls: calm.requests, failed: calm.failed },
		hasShrunk && calm.failed === 0,
	);
}
