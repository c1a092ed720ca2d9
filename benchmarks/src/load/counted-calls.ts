import type { Fleet } from 'flotilla/run';

/** Returns the sum of all series of a fleet's metrics whose lines contain all of `parts`. */
export function countedCalls({ telemetry }: Fleet, ...parts: readonly string[]): number {
	return telemetry.metrics
		.prometheusText()
		.split('\n')
		.filter((line) => parts.every((part) => line.includes(part)))
		.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
