import { signal } from '@preact/signals';

export const isUnavailable = signal(false);

/** Counts how often the shop came back. Views reload when it changes. */
export const returns = signal(0);

let isProbing = false;

/** Called when a request got no response. Probes the shop until it is reachable. */
export async function checkPresence(): Promise<void> {
	if (isProbing) return;
	isProbing = true;
	while (!(await results())) {
		isUnavailable.value = true;
		await sleep();
	}
	isProbing = false;
	if (isUnavailable.peek()) returns.value++;
	isUnavailable.value = false;
}

/** Waits 1 to 3 s before a retry, at random, so that not all pages reconnect at the same time. */
export function sleep(): Promise<void> {
	return new Promise((resolve) => setTimeout(resolve, 1_000 + 2_000 * Math.random()));
}

function results(): Promise<boolean> {
	return fetch('/health/ready', { signal: AbortSignal.timeout(5_000) }).then(
		({ ok }) => ok,
		() => false,
	);
}

addEventListener('offline', () => void checkPresence());
