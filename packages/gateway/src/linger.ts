import type { Clock, Timer } from 'flotilla/engine';

const TURNS = 10;

/**
 * Calls `done` after a delay in which data from clients can arrive. The event loop turns at least
 * ten times during it: on a busy machine, a single timer would fire before connections and requests
 * are read.
 */
export function linger(
	clock: Pick<Clock, 'setTimer'>,
	ms: number,
	done: () => void,
): Pick<Timer, 'cancel'> {
	let timer: Timer;
	const wait = (turns: number): void => {
		timer = clock.setTimer(ms / TURNS, () => (turns > 1 ? wait(turns - 1) : done()));
	};
	wait(TURNS);
	return { cancel: () => timer.cancel() };
}
