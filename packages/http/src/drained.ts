import type { Clock } from 'flotilla/engine';

/** A response that is being written. */
export interface Drainable {
	on(event: 'drain' | 'close', listener: () => void): unknown;
	off(event: 'drain' | 'close', listener: () => void): unknown;
	destroy(): unknown;
}

/** Waits until the client has read a response so far. Returns false if it has left, or has stalled and was disconnected. */
export function drained(response: Drainable, clock: Clock, timeoutMs: number): Promise<boolean> {
	return new Promise((resolve) => {
		const settle = (isDrained: boolean): void => {
			timer.cancel();
			response.off('drain', onDrain);
			response.off('close', onClose);
			resolve(isDrained);
		};
		const onDrain = (): void => settle(true);
		const onClose = (): void => settle(false);
		const timer = clock.setTimer(timeoutMs, () => {
			response.destroy();
			settle(false);
		});
		response.on('drain', onDrain);
		response.on('close', onClose);
	});
}
