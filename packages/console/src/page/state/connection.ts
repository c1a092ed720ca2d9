import { signal } from '@preact/signals';
import { nowMs } from './time.ts';

const BEAT_MS = 1_000;
/** A frozen console, or another program on its port, keeps a request open. */
const BEAT_TIMEOUT_MS = 3_000;

/** While the console does not respond: when it last did. */
export const lostSinceMs = signal<number | undefined>(undefined);

let heardAtMs = nowMs();

/** Notes a response of the console. */
export function heard(): void {
	heardAtMs = nowMs();
	lostSinceMs.value = undefined;
}

/** Asks every second, also while the page is paused. Returns a function that ends this. */
export function watchConnection(ask: (signal: AbortSignal) => Promise<unknown>): () => void {
	let isAsking = false;
	const timer = setInterval(async () => {
		if (isAsking || document.hidden) return;
		isAsking = true;
		const beforeMs = heardAtMs;
		await ask(AbortSignal.timeout(BEAT_TIMEOUT_MS)).catch(() => {
			// It may have waited behind slow requests, which were answered.
			if (heardAtMs === beforeMs) lostSinceMs.value = heardAtMs;
		});
		isAsking = false;
	}, BEAT_MS);
	return () => clearInterval(timer);
}
